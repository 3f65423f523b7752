// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Sends and runs asynq tasks. For the input and output see helpers/frameworks.py.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"
)

func work(_ context.Context, task *asynq.Task) error {
	time.Sleep(200 * time.Millisecond)
	fmt.Println("received", string(task.Payload()))
	return nil
}

func main() {
	// Not asynq.ParseRedisURI, which drops the user.
	url, err := redis.ParseURL(os.Getenv("REDIS_URL"))
	if err != nil {
		log.Fatal(err)
	}
	options := asynq.RedisClientOpt{Addr: url.Addr, Username: url.Username, Password: url.Password, DB: url.DB}

	if err := asynq.NewServer(options, asynq.Config{}).Start(asynq.HandlerFunc(work)); err != nil {
		log.Fatal(err)
	}
	client := asynq.NewClient(options)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if _, err := client.Enqueue(asynq.NewTask("work", lines.Bytes())); err != nil {
			fmt.Println("failed", lines.Text(), err)
		} else {
			fmt.Println("sent", lines.Text())
		}
	}
}
