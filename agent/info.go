package main

import (
	"strconv"
	"strings"
)

// Info holds the fields of an INFO reply; nil: no reply.
type Info map[string]string

func (n Node) info(section string) Info {
	info, _ := n.askInfo(section)
	return info
}

func (n Node) askInfo(section string) (Info, error) {
	answers, err := n.ask("INFO " + section)
	if err != nil {
		return nil, err
	}
	text, _ := answers[0].(string)
	return parseInfo(text), nil
}

func parseInfo(text string) Info {
	if text == "" {
		return nil
	}
	info := Info{}
	for line := range strings.Lines(text) {
		if name, value, is := strings.Cut(strings.TrimSpace(line), ":"); is {
			info[name] = value
		}
	}
	return info
}

func (i Info) isPrimary() bool { return i["role"] == "master" }
func (i Info) isReplica() bool { return i["role"] == "slave" }

// number returns a field as a number; 0 if it is missing or not numeric.
func (i Info) number(name string) int {
	number, _ := strconv.ParseFloat(i[name], 64)
	return int(number)
}

func (i Info) hasKeys() bool {
	for _, value := range i {
		if strings.HasPrefix(value, "keys=") {
			return true
		}
	}
	return false
}

// isAOFComplete returns whether the append-only file has all data, or persistence is off.
func (i Info) isAOFComplete(persistence string) bool {
	rewrites := i.number("aof_rewrite_in_progress")+i.number("aof_rewrite_scheduled") > 0
	return persistence == "none" || i["aof_enabled"] == "1" && !rewrites
}

// onlineReplicas returns the hosts of the replicas that this Redis lists as online, that is, past their full sync.
func (i Info) onlineReplicas() (hosts []string) {
	for name, value := range i {
		number, is := strings.CutPrefix(name, "slave")
		if _, err := strconv.Atoi(number); !is || err != nil || !strings.Contains(value, ",state=online,") {
			continue
		}
		host, _, _ := strings.Cut(strings.TrimPrefix(value, "ip="), ",")
		hosts = append(hosts, host)
	}
	return hosts
}

func parseClients(list string) (clients []map[string]string) {
	for line := range strings.Lines(list) {
		client := map[string]string{}
		for _, field := range strings.Fields(line) {
			name, value, _ := strings.Cut(field, "=")
			client[name] = value
		}
		if client["id"] != "" {
			clients = append(clients, client)
		}
	}
	return clients
}
