// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Connects with ioredis; `sentinels` is a list of objects with `host` and `port`.
// Handle the `error` event, or Node.js prints each one.

const Redis = require("ioredis");

const patience = {
  connectTimeout: 1000,
  socketTimeout: 1000,
  retryStrategy: () => 100,
  maxRetriesPerRequest: 50,
  // An old primary refuses writes: reconnect, and send the command again.
  reconnectOnError: (error) => (/^(READONLY|NOREPLICAS)/.test(error.message) ? 2 : false),
};

exports.byName = (url, ca) => new Redis(url, { ...patience, ...(ca && { tls: { ca } }) });

exports.bySentinel = (sentinels, name, username, password, ca) =>
  new Redis({
    ...patience,
    sentinels,
    name,
    username,
    password,
    sentinelUsername: username,
    sentinelPassword: password,
    sentinelCommandTimeout: 1000,
    sentinelRetryStrategy: () => 100,
    ...(ca && { tls: { ca }, sentinelTLS: { ca }, enableTLSForSentinelMode: true }),
  });
