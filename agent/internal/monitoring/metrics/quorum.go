package metrics

import "pod-agent/internal/pod/status"

// collectQuorum adds the metrics of the failover-quorum option.
func collectQuorum(to scrape) {
	// An unreadable status counts as 0, so that RedisAccessDenied hides nothing. The other collectors log it.
	found, _ := status.OfRedis.Read()
	to.gauge("redis_failover_waiting", "1 if this primary refuses writes because it may lack some that WAIT has confirmed.",
		oneIf(found.AwaitsQuorum))
	to.counter("redis_fenced_replica_logins_total", "Logins of replicas that failover-quorum has refused. Redis counts them as WRONGPASS.",
		float64(found.FencedLogins))
}
