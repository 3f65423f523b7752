# Ruby with Sidekiq and Action Cable, as clients for tests.
suite: trixie
packages: [ruby-sidekiq, ruby-actioncable, ruby-redis, ruby-zeitwerk]
version: {ruby-sidekiq: "7.3."}
