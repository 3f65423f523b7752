package node

import (
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/hosts"
	"pod-agent/internal/util/files"
)

// Read-only requests reuse connections. The pool of go-redis does not fit, because it caches dial errors and knows nothing of
// /etc/hosts or cluster.json. So each pooled client has one connection, and serves one request at a time.

// readOnlyCommands lists the commands that are safe to send twice, with their subcommands if only some are.
var readOnlyCommands = map[any][]any{
	"PING":     nil,
	"INFO":     nil,
	"PUBSUB":   nil,
	"VOTE":     nil,
	"POSITION": nil,
	"ACL":      {"CAT", "GETUSER", "USERS"},
	"CLIENT":   {"LIST"},
	"CONFIG":   {"GET"},
	"SLOWLOG":  {"GET", "LEN"},
	"SENTINEL": {"CKQUORUM", "GET-MASTER-ADDR-BY-NAME", "MASTER", "MASTERS", "REPLICAS", "SENTINELS"},
}

func (c Command) mayHaveEffect() bool {
	subcommands, isListed := readOnlyCommands[c[0]]
	return !isListed || subcommands != nil && (len(c) < 2 || !slices.Contains(subcommands, c[1]))
}

// poolKey holds the settings that a connection was opened with. After one of them changes, the connection is not used again.
type poolKey struct {
	host, address      string
	port               int
	clientName         string
	user, password     string
	tls                config.TLSMode
	caFile, clientCert string
	timeout, ttl       time.Duration
}

// poolKey returns the current connection settings. Only a unit with a known address is poolable. The primary Service is not,
// because only a new connection shows where it routes to.
func (s Server) poolKey(timeout time.Duration) (key poolKey, isPoolable bool) {
	c := s.cluster.Reload()
	address, isKnown := hosts.Address(s.Host)
	key = poolKey{s.Host, address, s.port, s.clientName, c.User, c.Password, c.TLS, c.CAFile, c.ClientCert, timeout, c.Limits.ConnectionTTL}
	return key, s.Host == c.Local || s.Host == c.Host || isKnown && c.IsUnit(s.Host)
}

type pooledClient struct {
	key       poolKey
	client    *redis.Client
	expiresAt time.Time
}

func (c *pooledClient) hasExpired() bool { return !time.Now().Before(c.expiresAt) }

// pool holds the clients that no request is using.
type pool struct {
	lock sync.Mutex
	idle []*pooledClient
}

var connections pool

// take removes an idle client from the pool and returns it, or nil if there is none.
func (p *pool) take(key poolKey) *pooledClient {
	p.lock.Lock()
	defer p.lock.Unlock()
	for i, each := range p.idle {
		if each.key == key && !each.hasExpired() {
			p.idle = slices.Delete(p.idle, i, i+1)
			return each
		}
	}
	return nil
}

// add puts a new client into the pool, and closes it when it expires.
func (p *pool) add(key poolKey, client *redis.Client) {
	p.put(&pooledClient{key, client, time.Now().Add(key.ttl)})
	time.AfterFunc(key.ttl, func() { p.closeIf((*pooledClient).hasExpired) })
}

// put returns a client to the pool after a successful request.
func (p *pool) put(c *pooledClient) {
	p.lock.Lock()
	p.idle = append(p.idle, c)
	p.lock.Unlock()
	p.closeIf((*pooledClient).hasExpired)
}

// discard closes a client. If the server has not replied to it, or has refused it, the other connections are suspect too.
func (p *pool) discard(key poolKey, client *redis.Client, err error) {
	files.CloseQuietly(client)
	if err != nil && !IsErrorReply(err) || redis.IsAuthError(err) || redis.IsMaxClientsError(err) {
		p.closeIf(func(each *pooledClient) bool { return each.key.host == key.host && each.key.port == key.port })
	}
}

func (p *pool) closeIf(matches func(*pooledClient) bool) {
	p.lock.Lock()
	defer p.lock.Unlock()
	p.idle = slices.DeleteFunc(p.idle, func(each *pooledClient) bool {
		isMatch := matches(each)
		if isMatch {
			go files.CloseQuietly(each.client) // Closing a TLS connection writes to it, which may block.
		}
		return isMatch
	})
}
