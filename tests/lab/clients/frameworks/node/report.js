// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// The input and output of a test program: see helpers/frameworks.py.

const { createInterface } = require("node:readline");

exports.sendEach = async (send) => {
  for await (const number of createInterface({ input: process.stdin })) {
    try {
      await send(number);
      console.log(`sent ${number}`);
    } catch (error) {
      console.log(`failed ${number} ${error}`);
    }
  }
};
