package snapshot

// RestoreKey is the key of the Restore, in the bucket of the newest period's index.
const RestoreKey = "__logstore__/restore.json"

// Restore is the record of a restore. It tells a repeated restore that the chunks in the storage are its own. It tells
// a later backup that the store continues the one whose snapshots it finds.
type Restore struct {
	Version int `json:"version"`
	// Backup and Store are the IDs in the backup's owner record.
	Backup   string `json:"backup"`
	Store    string `json:"store,omitempty"`
	Snapshot string `json:"snapshot"`
	// Complete is set if another run would find nothing to add.
	Complete bool `json:"complete"`
	// Ended is true if the last run has written the index, even if it had to leave something out. Release 0.11.0 does
	// not write the field.
	Ended *bool `json:"ended,omitempty"`
	// Newest is a time in milliseconds after which no chunk of the snapshot ends. Release 0.11.0 does not write it.
	Newest int64 `json:"newest,omitempty"`
	// Selection describes the days and tenants of a restore that has not taken the whole snapshot.
	Selection string `json:"selection,omitempty"`
}

// HasEnded reports whether it is certain that the restore was not interrupted.
func (r *Restore) HasEnded() bool { return r.Complete || (r.Ended != nil && *r.Ended) }
