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

// replicas returns the fields of each replica that this Redis lists: ip, port, state, offset and lag.
func (i Info) replicas() (replicas []Info) {
	for number := range i.number("connected_slaves") {
		replica := Info{}
		for field := range strings.SplitSeq(i["slave"+strconv.Itoa(number)], ",") {
			name, value, _ := strings.Cut(field, "=")
			replica[name] = value
		}
		replicas = append(replicas, replica)
	}
	return replicas
}

// isOnline returns whether a replica in the list of its primary is past its full sync.
func (i Info) isOnline() bool { return i["state"] == "online" }

// onlineReplicas returns the hosts of the online replicas, units or not.
func (i Info) onlineReplicas() (hosts []string) {
	for _, replica := range i.replicas() {
		if replica.isOnline() {
			hosts = append(hosts, replica["ip"])
		}
	}
	return hosts
}

// acceptsWrites returns whether this Redis is a primary whose write guard is met. Redis counts good replicas only with a guard.
func (i Info) acceptsWrites(guard int) bool {
	return i.isPrimary() && (guard <= 0 || i.number("min_slaves_good_slaves") >= guard)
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
