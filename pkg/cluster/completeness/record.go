package completeness

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/wal"
)

const (
	// registerPrefix begins the keys of all objects of the register. FORMAT.md describes them.
	registerPrefix = "__logstore__/placements/"
	// forgottenPrefix begins the key of the object which says that an operator has given a member up.
	forgottenPrefix = registerPrefix + "forgotten-"
	recordVersion   = 1
)

// record is what a member says in the bucket about itself and about the writes that it has acknowledged. Only the
// position of the log ever changes in a record, which only the next process reads. For any other change, the member
// replaces the record by one with a higher number.
type record struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster,omitempty"`
	ID      string `json:"id"`
	Zone    string `json:"zone,omitempty"`
	Disk    string `json:"disk"`
	// Incarnation is the incarnation of the member's process in the ring.
	Incarnation uint64 `json:"incarnation"`
	Number      uint64 `json:"number"`
	spread
	// Unrecorded is set if the member acknowledges writes whose placements are not in its record.
	Unrecorded bool `json:"unrecorded,omitempty"`
	// Left is set if the process has ended with all its lines in the bucket, or transferred to other members.
	Left bool `json:"left,omitempty"`
	// Ends counts the placements of the member that have ended, and its other statements that lines are stored.
	Ends    uint64      `json:"ends,omitempty"`
	Exposed []Placement `json:"exposed,omitempty"`
	// WAL is a point that the write-ahead log has passed. It is nil in the records of releases up to 0.5.0.
	WAL *wal.Mark `json:"wal,omitempty"`
	// Continues has the names of the records with other IDs whose lines this member has.
	Continues []string `json:"continues,omitempty"`
	// Outlived has the stamps of the records that the member has outlived (outlive.go).
	Outlived []string `json:"outlived,omitempty"`
	// Unfinished has the processes, of any member, that have stopped and left lines behind (unfinished.go).
	Unfinished []process `json:"unfinished,omitempty"`
	// AheadMillis is how far in the future timestamps were allowed to be, at most, since the member last left cleanly.
	AheadMillis int64 `json:"ahead,omitempty"`
	// Finished has the processes that have left, but could tell only their peers (transfers.go).
	Finished []process `json:"finished,omitempty"`
}

// after reports whether a record is later than another one, which may be nil.
func (r *record) after(other *record) bool {
	return other == nil ||
		cmp.Or(cmp.Compare(r.Incarnation, other.Incarnation), cmp.Compare(r.Number, other.Number)) > 0
}

// name returns the key of the record without the prefix of the register.
func (r *record) name() string { return strings.TrimPrefix(r.key(), registerPrefix) }

// author identifies a member with one of its disks. Of the records of an author, only the newest one counts.
type author uint64

func authorOf(id, disk string) author { return author(xxhash.Sum64String(id + "\x00" + disk)) }

func (r *record) author() author { return authorOf(r.ID, r.Disk) }

// key returns the key of the record. The keys of an author ascend with the numbers.
func (r *record) key() string {
	return fmt.Sprintf("%s%016x-%016x-%016x.json", registerPrefix, uint64(r.author()), r.Number, r.Incarnation)
}

// parseKey returns the author and the number in the key of a record.
func parseKey(key string) (a author, number uint64, ok bool) {
	parts := strings.Split(strings.TrimPrefix(key, registerPrefix), "-")
	if len(parts) != 3 {
		return 0, 0, false
	}
	hash, err := strconv.ParseUint(parts[0], 16, 64)
	if err != nil {
		return 0, 0, false
	}
	number, err = strconv.ParseUint(parts[1], 16, 63)
	return author(hash), number, err == nil
}

// parseRecord decodes the object with a key.
func parseRecord(key string, text []byte) (*record, error) {
	r := &record{}
	switch err := json.Unmarshal(text, r); {
	case err != nil:
		return nil, err
	case r.Version != recordVersion:
		return nil, fmt.Errorf("unsupported file format: its version is %d, expected %d", r.Version, recordVersion)
	case r.key() != key:
		return nil, fmt.Errorf("the membership record is stored under the wrong key, expected %s",
			r.key())
	}
	return r, nil
}

func forgottenKey(id string) string {
	return fmt.Sprintf("%s%016x.json", forgottenPrefix, xxhash.Sum64String(id))
}

// forgottenMember is the content of the object with a forgottenKey. Only people read it.
type forgottenMember struct {
	Version int    `json:"version"`
	ID      string `json:"id"`
}

// encode returns the JSON of a value that consists of texts and numbers.
func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return b
}
