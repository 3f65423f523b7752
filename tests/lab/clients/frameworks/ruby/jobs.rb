# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

# A Sidekiq application. As a program it sends jobs. Sidekiq reads REDIS_URL by itself.

require "sidekiq"
require_relative "report"

if ENV["WAY"] == "sentinel"
  url = URI(ENV.delete("REDIS_URL"))
  Sidekiq.default_configuration.redis = {
    name: ENV["SENTINEL_NAME"],
    sentinels: ENV["SENTINELS"].split(",").map { |address| "redis://#{address}" },
    db: url.path.delete("/").to_i,
    username: url.user,
    password: url.password,
    sentinel_username: url.user,
    sentinel_password: url.password
  }
end

class Work
  include Sidekiq::Job

  def perform(number)
    sleep 0.2
    puts "received #{number}"
  end
end

send_each { |number| Work.perform_async(number) } unless Sidekiq.server?
