package control

import "pod-agent/internal/topology"

// endSocketLoad lets only the first sync of an empty replica load from the socket. Redis drops its data when such a sync begins,
// and even a Redis without keys may have functions. A later full sync, a restore or a standby's sync goes through a file, so that
// Redis keeps its data if the transfer breaks off.
//
// With a module that cannot handle read errors, Redis uses a file in any case, and may log that at every read.
func (t *tick) endSocketLoad() {
	r := &t.Redis
	if usesFile := r.Syncing && r.SyncedBytes > 0; r.LoadsFromSocket && !r.Loading && (usesFile || !t.Memory.IsEmpty) {
		t.emit(Action{Kind: DisableSocketLoad})
	}
}

// adjustCompression turns rdbcompression off for the forks that a restore or a syncing replica waits for. Compression makes them
// take up to twice as long. That includes every fork of a primary that lacks a replica.
func (t *tick) adjustCompression() {
	r, m, persists := &t.Redis, &t.Memory, t.Cluster.Persists()
	switch awaitsRewrite := r.Loading || r.AOFRewriteDue || persists && !r.AOFEnabled; {
	case t.Process.IsCompressionSet:
		m.isUncompressed = false
	case r.Compresses:
		if m.isUncompressed = persists && (t.Restore.FitsUncompressed || t.compressionDelaysSync()); m.isUncompressed {
			t.do(Action{Kind: DisableCompression})
		}
	case m.isUncompressed && !awaitsRewrite && !t.compressionDelaysSync():
		// A process that has forked keeps the old setting.
		t.do(Action{Kind: EnableCompression})
	}
}

// compressionDelaysSync reports whether the next fork is likely to be part of a full sync, and gains little from compression. A
// primary forks as soon as a replica asks, so it prepares while one is missing. A replica forks when it has loaded the data.
func (t *tick) compressionDelaysSync() bool {
	c, r := t.Cluster, &t.Redis
	switch {
	case r.IsPrimary():
		return len(r.OnlineUnits(c)) < len(c.Peers)-1 && t.mayGoUncompressed(r)
	case r.Loading && r.Syncing && c.IsUnit(r.PrimaryHost):
		primary := t.primary()
		return primary != nil && t.mayGoUncompressed(primary)
	}
	return false
}

// mayGoUncompressed reports whether the primary's data is large, would at most double without compression, and would then fit on
// this volume twice. Its size in memory stands for the uncompressed size.
func (t *tick) mayGoUncompressed(primary *topology.Redis) bool {
	return t.hasLargeDataset(primary) && primary.AOFBaseBytes >= primary.DatasetMemory/2 &&
		t.Volume.FreeBytes/2 >= int64(primary.DatasetMemory)
}

func (t *tick) hasLargeDataset(r *topology.Redis) bool {
	return int64(r.DatasetMemory) > t.Cluster.Limits.LargeBytes
}
