// Copyright 2026 The redis-k8s Authors
// See LICENSE file for licensing details.

package main

import (
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/redis/go-redis/v9"
)

func trust(ca string) *tls.Config {
	if ca == "" {
		return nil
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(ca))
	return &tls.Config{RootCAs: pool}
}

func byName(url, ca string) (*redis.Client, error) {
	options, err := redis.ParseURL(url)
	if err != nil {
		return nil, err
	}
	options.TLSConfig = trust(ca)
	options.DialTimeout, options.ReadTimeout = time.Second, time.Second
	options.MaxRetries, options.MaxRetryBackoff = 50, 100*time.Millisecond
	return redis.NewClient(options), nil
}

// bySentinel takes each Sentinel as HOST:PORT.
func bySentinel(sentinels []string, name, user, password, ca string) *redis.Client {
	return redis.NewFailoverClient(&redis.FailoverOptions{
		SentinelAddrs:    sentinels,
		MasterName:       name,
		Username:         user,
		Password:         password,
		SentinelUsername: user,
		SentinelPassword: password,
		TLSConfig:        trust(ca),
		DialTimeout:      time.Second,
		ReadTimeout:      time.Second,
		MaxRetries:       50,
		MaxRetryBackoff:  100 * time.Millisecond,
	})
}
