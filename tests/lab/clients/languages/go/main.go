// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

// Appends 1, 2, 3, ... to a list, and prints the outcome of each write.
package main

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func open() (*redis.Client, error) {
	address, ca := os.Getenv("REDIS_URL"), os.Getenv("REDIS_CA")
	if os.Getenv("WAY") == "name" {
		return byName(address, ca)
	}
	parts, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	password, _ := parts.User.Password()
	sentinels := strings.Split(os.Getenv("SENTINELS"), ",")
	return bySentinel(sentinels, os.Getenv("SENTINEL_NAME"), parts.User.Username(), password, ca), nil
}

func now() float64 {
	return float64(time.Now().UnixMicro()) / 1e6
}

func main() {
	client, err := open()
	if err != nil {
		panic(err)
	}
	for number := 1; ; number++ {
		start, text := now(), ""
		if err := client.RPush(context.Background(), os.Getenv("KEY"), number).Err(); err != nil {
			text = strings.ReplaceAll(err.Error(), "\n", " ")
		}
		fmt.Printf("%d\t%f\t%f\t%s\n", number, start, now(), text)
		time.Sleep(10 * time.Millisecond)
	}
}
