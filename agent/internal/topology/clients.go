package topology

import (
	"slices"
	"strings"
	"time"
)

// Client is a line of CLIENT LIST.
type Client struct {
	ID          int
	Address     string
	Name        string
	User        string
	LastCommand string
	IsBlocked   bool          // in a blocking command, or by a pause
	Age, Idle   time.Duration // in whole seconds
}

// ParseClients parses the reply to CLIENT LIST.
func ParseClients(list string) (clients []Client) {
	for line := range strings.Lines(list) {
		f := splitFields(strings.Fields(line), "=")
		if f["id"] == "" {
			continue
		}
		clients = append(clients, Client{
			ID:          f.number("id"),
			Address:     f["addr"],
			Name:        f["name"],
			User:        f["user"],
			LastCommand: f["cmd"],
			IsBlocked:   strings.Contains(f["flags"], "b"),
			Age:         time.Duration(f.number("age")) * time.Second,
			Idle:        time.Duration(f.number("idle")) * time.Second,
		})
	}
	return clients
}

// IsNew reports whether the connection has just been opened, and has sent nothing yet.
func (c Client) IsNew() bool { return c.Age == 0 && c.LastCommand == "NULL" }

var blockingPops = []string{"blpop", "brpop", "brpoplpush", "blmove", "blmpop", "bzpopmin", "bzpopmax", "bzmpop", "xreadgroup"}

// IsWaitingToPop reports whether the client waits in a blocking command that writes.
func (c Client) IsWaitingToPop() bool {
	return c.IsBlocked && slices.Contains(blockingPops, c.LastCommand)
}
