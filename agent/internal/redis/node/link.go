package node

import "context"

// ForgetLink makes a replica of host report that its link has never been up. It keeps its data and offset under a new
// replication ID. No client sees it as a master, because both commands run in one transaction.
func (r Redis) ForgetLink(ctx context.Context, host string, port int) error {
	return r.Do(ctx, Command{"MULTI"}, Command{"REPLICAOF", "NO", "ONE"}, Command{"REPLICAOF", host, port}, Command{"EXEC"})
}
