package topology

import (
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
			Age:         time.Duration(f.number("age")) * time.Second,
			Idle:        time.Duration(f.number("idle")) * time.Second,
		})
	}
	return clients
}

// IsNew reports whether the connection has just been opened, and has sent nothing yet.
func (c Client) IsNew() bool { return c.Age == 0 && c.LastCommand == "NULL" }
