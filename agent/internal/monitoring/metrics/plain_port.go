package metrics

import (
	"context"
	"fmt"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// collectPlainPort adds redis_plain_port_connections while that port is open. Only CLIENT LIST tells the ports apart.
func collectPlainPort(to scrape, c *config.Cluster) {
	if c.PlainPort == 0 {
		return
	}
	list, err := node.Ask[string](context.Background(), node.LocalRedis(c).Server, node.Command{"CLIENT", "LIST"})
	// redis_up explains the other failures.
	node.RecordErrorReply(&failures, err, "metrics: redis_plain_port_connections is missing")
	if err == nil {
		to.gauge("redis_plain_port_connections", "Number of connections to the port without TLS", float64(countOnPort(list, c.PlainPort)))
	}
}

// countOnPort counts the lines of CLIENT LIST with a local port. A client's name cannot contain a space.
func countOnPort(list string, port int) (count int) {
	suffix := fmt.Sprint(":", port)
	for field := range strings.FieldsSeq(list) {
		if strings.HasPrefix(field, "laddr=") && strings.HasSuffix(field, suffix) {
			count++
		}
	}
	return count
}
