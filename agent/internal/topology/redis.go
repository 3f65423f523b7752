package topology

import (
	"time"

	"pod-agent/internal/config"
)

// Reply is the outcome of a request to a server.
type Reply int

const (
	Failed  Reply = iota // any other error, or no request was sent
	Refused              // the host is up, but the server is not listening
	Stalled              // a timeout, or the error BUSY
	Replied
)

// Redis is the state of one Redis server, read in one round trip.
type Redis struct {
	Host  string
	Reply Reply
	Info

	Guard           int // min-replicas-to-write
	MaxLag          int // min-replicas-max-lag
	PingSeconds     int // repl-ping-replica-period
	StandbyEpoch    config.StandbyEpoch
	ServesStaleData bool
	Compresses      bool // rdbcompression
	LoadsFromSocket bool // repl-diskless-load
	LogsNotices     bool // loglevel includes changes of role and replication
	HasDiskError    bool // Redis answers writes and PING with MISCONF

	WrittenAt        time.Time // config.WrittenAtSetting; zero if it is not set
	LacksVolume      bool      // config.LacksVolumeSetting
	IsShortOfRoom    bool      // config.ShortOfRoomSetting
	IsRoutineRewrite bool      // config.RoutineRewriteSetting

	IsStopping       bool     // the pod is terminating
	HasSuspendedAOF  bool     // the AOF was turned off behind a fence, so its files lack at most the deletes of a single unit
	IsLocked         bool     // the handover lock is held
	IsHandingOver    bool     // the lock has a holder other than a stopping replica
	StaleLockHolders []Client // holders that have stopped sending PINGs
	IsFenceRequested bool     // a standby that is being promoted asks this application to become read-only
}

// IsFenced reports whether min-replicas-to-write is too high to be met.
func (r *Redis) IsFenced() bool { return r.Guard >= config.StartGuard }

// IsSuspended reports whether a handover has paused writes; see node.Redis.Suspend.
func (r *Redis) IsSuspended() bool { return r.Reply == Replied && r.MaxLag == 0 }

// Standing is how far a primary has come in the election of failover-quorum.
type Standing int

const (
	Elected    Standing = iota // or it needs no election
	Electing                   // it has just been promoted or started
	Waiting                    // it could not prove that it has every write
	Unanswered                 // its agent does not answer
)

// Survey is the state of the units' Redis servers and Sentinels.
type Survey struct {
	Began, Ended time.Time
	Redis        []Redis
	Sentinels    []Sentinel // only those that replied
}

var unknownRedis Redis

// RedisAt returns the state of the Redis on host. If the survey did not include it, its Reply is Failed.
func (s *Survey) RedisAt(host string) *Redis {
	for i := range s.Redis {
		if s.Redis[i].Host == host {
			return &s.Redis[i]
		}
	}
	return &unknownRedis
}

// SentinelAt returns the state of the Sentinel on host, or the zero value if it did not reply.
func (s *Survey) SentinelAt(host string) Sentinel {
	for _, each := range s.Sentinels {
		if each.Host == host {
			return each
		}
	}
	return Sentinel{}
}
