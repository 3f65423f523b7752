// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// With the argument "work", a BullMQ worker. Without, prints the result of one job.
// The settings are the defaults, unless BULLMQ_SETTINGS names a module.

const { Queue, QueueEvents, Worker } = require("bullmq");

const { REDIS_URL: url, BULLMQ_SETTINGS: settings } = process.env;
const options = settings ? require(settings).options(url) : { connection: { url } };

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
