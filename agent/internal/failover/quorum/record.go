package quorum

import (
	"encoding/json"
	"log/slog"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// storedRecord is the format of config.QuorumRecord.
type storedRecord struct {
	Activation string // value of config.Cluster.FailoverQuorum when the record was written
	Record     Record
}

// loadRecord reads the stored record. It deletes a record from an earlier activation of failover-quorum, which is stale because
// the option was off in between.
func loadRecord(activation string) (Record, error) {
	text, err := files.ReadIfExists(config.QuorumRecord)
	if err != nil || text == "" {
		return Record{}, err
	}
	var stored storedRecord
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		slog.Warn("quorum: the record is damaged; this unit counts as new", "error", err)
	} else if stored.Activation == activation {
		return stored.Record, nil
	}
	return Record{}, files.RemoveDurably(config.QuorumRecord)
}

func storeRecord(activation string, record Record) error {
	text, err := json.Marshal(storedRecord{activation, record})
	if err != nil {
		return err
	}
	return files.WriteDurably(config.QuorumRecord, string(text))
}
