# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

# The input and output of a test program: see helpers/frameworks.py.

$stdout.sync = true

def send_each
  $stdin.each_line(chomp: true) do |number|
    yield number
    puts "sent #{number}"
  rescue => error
    puts "failed #{number} #{error.inspect}"
  end
end
