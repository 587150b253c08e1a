package mirror

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/cespare/xxhash/v2"
)

const (
	journalPrefix  = "__logstore__/state/"
	journalVersion = 1
	// tombstoneLife is how long a place may be away without bringing back removed objects.
	tombstoneLife = 365 * 24 * time.Hour
)

// entry describes an object, or the last content of a removed one. The zero entry stands for an unknown key.
type entry struct {
	Hash    string `json:"hash"`
	Version int64  `json:"version"`
	// Removed is when the removal was noticed, in milliseconds; 0 if the object exists.
	Removed int64 `json:"removed,omitempty"`
}

// content returns the hash of the object, or "" if there is no object.
func (e entry) content() string {
	if e.Removed != 0 {
		return ""
	}
	return e.Hash
}

// beats reports whether e wins over another entry of the same key.
func (e entry) beats(other entry) bool {
	if e.Version != other.Version {
		return e.Version > other.Version
	}
	return e.content() > other.content()
}

// journal has the entries of a place, by key.
type journal map[string]entry

// journalObject is the stored form of a journal.
type journalObject struct {
	Version int     `json:"version"`
	Objects journal `json:"objects"`
}

func (j journal) encode() ([]byte, error) {
	body, err := json.Marshal(journalObject{Version: journalVersion, Objects: j})
	return append(body, '\n'), err
}

func decodeJournal(body []byte) (journal, error) {
	var o journalObject
	if err := json.Unmarshal(body, &o); err != nil {
		return nil, err
	}
	if o.Version != journalVersion {
		return nil, fmt.Errorf("its version is %d, not %d", o.Version, journalVersion)
	}
	return o.Objects, nil
}

func hash(body []byte) string { return strconv.FormatUint(xxhash.Sum64(body), 16) }
