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

// LoadRecord reads this unit's election state from the volume. activation is an ID that changes each time failover-quorum is
// enabled. State saved under another ID is deleted as outdated, because failovers may have happened while the option was off.
func (container) LoadRecord(activation string) (Record, error) {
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

func (container) RemoveRecord() error { return files.RemoveDurably(config.QuorumRecord) }

func (container) StoreRecord(activation string, record Record) error {
	text, err := json.Marshal(storedRecord{activation, record})
	if err != nil {
		return err
	}
	return files.WriteDurably(config.QuorumRecord, string(text))
}
