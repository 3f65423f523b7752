package clientlog

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

const deniedTopic = "access denied"

// ACLLogReader reads ACL LOG without resetting it.
type ACLLogReader struct {
	errorReplies int
	counts       map[kind]int
	limiter      rateLimiter
	fencedLogins int
}

// kind is a hash of an ACL LOG entry's reason, context, object and user. Redis groups denials by these four fields. The hash
// serves as the entry's ID, because Redis provides no ID before version 7.2.
type kind [sha256.Size]byte

type denial struct {
	kind   kind
	reason string // auth, command, key or channel
	count  int
	client topology.Client // most recently denied client
}

// isFencedReplica reports whether failover-quorum has caused the denial: it locks a replica out by giving it a user that the
// primary lacks. No password is valid for such a user, so the denial cannot be a useful guess. users is the reply to ACL USERS.
func (d denial) isFencedReplica(users []any) bool {
	user := d.client.User
	return d.reason == "auth" && strings.HasPrefix(user, config.GenerationUserPrefix) && !slices.Contains(users, any(user))
}

func (d *ACLLogReader) read(ctx context.Context, server node.Server, now time.Time) error {
	d.limiter.advance(now, deniedTopic)
	// ACL LOG may be large, so read it only if the count of error replies in INFO has changed.
	replies, err := server.Query(ctx, node.Command{"INFO", "stats"})
	errorReplies := topology.ParseInfo(at[string](replies, 0)).ErrorReplies
	if err != nil || errorReplies == d.errorReplies {
		return err
	}
	if replies, err = server.Query(ctx, node.Command{"ACL", "LOG", maxEntries}, node.Command{"ACL", "USERS"}); err != nil {
		return err
	}
	d.errorReplies = errorReplies
	for _, each := range d.newDenials(at[[]any](replies, 0)) {
		users := at[[]any](replies, 1)
		if each.isFencedReplica(users) {
			d.fencedLogins += each.count
			status.OfRedis.Update(func(s *status.Redis) { s.FencedLogins = d.fencedLogins })
			continue
		}
		// Do not log a user name that Redis does not know, because it may be a password typed in the wrong field.
		if !slices.Contains(users, any(each.client.User)) {
			each.client.User = "(unknown)"
		}
		if d.limiter.allows(each.count) {
			about := []any{"reason", each.reason, "count", each.count, "command", truncate(each.client.LastCommand)}
			slog.Warn(deniedTopic, append(about, Fields(each.client)...)...)
		}
	}
	return nil
}

// newDenials returns the denials since the last call, grouped and counted. entries is the ACL LOG reply, newest first.
func (d *ACLLogReader) newDenials(entries []any) (found []denial) {
	counts := map[kind]int{}
	for _, entry := range entries {
		each := parseDenial(entry)
		if counts[each.kind] == 0 {
			found = append(found, each)
		}
		counts[each.kind] += each.count
	}
	for i, each := range found {
		found[i].count = counts[each.kind] - d.counts[each.kind]
	}
	d.counts = counts
	slices.Reverse(found)
	return slices.DeleteFunc(found, func(each denial) bool { return each.count <= 0 })
}

func parseDenial(entry any) denial {
	f := topology.ParsePairs(entry)
	found := denial{
		kind:   sha256.Sum256(fmt.Appendf(nil, "%q", []string{f["reason"], f["context"], f["object"], f["username"]})),
		reason: f["reason"],
		count:  int(at[int64](entry, 1)),
	}
	if clients := topology.ParseClients(f["client-info"]); len(clients) > 0 {
		found.client = clients[0]
	}
	found.client.User = f["username"]
	if found.reason == "command" {
		// Report the denied command, rather than the script that called it.
		found.client.LastCommand = f["object"]
	}
	return found
}
