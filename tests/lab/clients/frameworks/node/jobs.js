// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Sends and runs BullMQ jobs.

const { setTimeout: sleep } = require("node:timers/promises");
const { Queue, Worker } = require("bullmq");
const { sendEach } = require("./report");

const connection = { url: process.env.REDIS_URL };
if (process.env.DEAD_NODE_SETTINGS) {
  // Above the 10 s for which BullMQ blocks on a connection.
  connection.socketTimeout = 15000;
}

async function work({ data }) {
  await sleep(200);
  console.log(`received ${data}`);
}

new Worker("jobs", work, { connection });
const queue = new Queue("jobs", { connection });
sendEach((number) => queue.add("work", number));
