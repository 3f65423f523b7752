// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Appends 1, 2, 3, ... to a list, and prints the outcome of each write.

const connect = require("./connect");

const { REDIS_URL, REDIS_CA, WAY, SENTINELS, SENTINEL_NAME, KEY } = process.env;

function open() {
  if (WAY === "name") return connect.byName(REDIS_URL, REDIS_CA);
  const { username, password } = new URL(REDIS_URL);
  const sentinels = SENTINELS.split(",").map((each) => {
    const [host, port] = each.split(":");
    return { host, port: Number(port) };
  });
  return connect.bySentinel(sentinels, SENTINEL_NAME, username, password, REDIS_CA);
}

async function main() {
  const redis = open();
  redis.on("error", () => {});
  for (let number = 1; ; number++) {
    const start = Date.now() / 1000;
    let error = "";
    try {
      await redis.rpush(KEY, number);
    } catch (e) {
      error = `${e.name}: ${e.message}`;
    }
    console.log([number, start, Date.now() / 1000, error].join("\t"));
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

main();
