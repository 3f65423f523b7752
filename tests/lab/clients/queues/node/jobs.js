// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// With the argument "work", a BullMQ worker with default settings. Without, prints the result of one job.

const { Queue, QueueEvents, Worker } = require("bullmq");

const options = { connection: { url: process.env.REDIS_URL } };

async function send() {
  const events = new QueueEvents("jobs", options);
  await events.waitUntilReady();
  const job = await new Queue("jobs", options).add("add", [2, 3]);
  console.log(String(await job.waitUntilFinished(events)));
  process.exit(0);
}

if (process.argv[2] === "work") {
  new Worker("jobs", async ({ data }) => data[0] + data[1], options);
} else {
  send();
}
