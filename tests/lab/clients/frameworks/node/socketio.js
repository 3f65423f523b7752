// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Two Socket.IO servers with the Redis adapter: one broadcasts, the other has the client.

const { createServer } = require("node:http");
const { createAdapter } = require("@socket.io/redis-adapter");
const Redis = require("ioredis");
const { Server } = require("socket.io");
const { io } = require("socket.io-client");
const { sendEach } = require("./report");

// The adapter does not catch a failed PUBLISH, so the process would exit after the last retry.
const options = process.env.DEAD_NODE_SETTINGS
  ? { socketTimeout: 5000, keepAlive: 5000, maxRetriesPerRequest: null }
  : {};

function server() {
  const publisher = new Redis(process.env.REDIS_URL, options);
  const adapter = createAdapter(publisher, publisher.duplicate(), { key: process.env.CHANNEL });
  return new Server(createServer(), { adapter });
}

const [sender, { httpServer }] = [server(), server()];
httpServer.listen(0, "127.0.0.1", () => {
  const client = io(`http://127.0.0.1:${httpServer.address().port}`);
  client.on("number", (number) => console.log(`received ${number}`));
  sendEach((number) => sender.emit("number", number));
});
