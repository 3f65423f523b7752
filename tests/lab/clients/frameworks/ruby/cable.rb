# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

# Broadcasts and subscribes with Action Cable's Redis adapter.

require "logger"
require "active_support/all"
require "action_cable"
require_relative "report"

# As in config/cable.yml.
cable = {adapter: "redis", url: ENV["REDIS_URL"]}
# The seconds before each attempt. After the last one the subscriber gives up for good.
cable[:reconnect_attempts] = [0, 1, 2, 4, 8, 15, 30] if ENV["DEAD_NODE_SETTINGS"]

server = ActionCable.server
server.config.cable = cable.with_indifferent_access
server.config.logger = Logger.new($stderr, level: :info)
server.pubsub.subscribe(ENV["CHANNEL"], ->(number) { puts "received #{number}" })
send_each { |number| server.broadcast(ENV["CHANNEL"], number.to_i) }
