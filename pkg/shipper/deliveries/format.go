package deliveries

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// FORMAT.md describes these objects, and the file.
const (
	// FileName is the name of Config.File.
	FileName       = "deliveries.json"
	formatVersion  = 1
	receiptsPrefix = "__logstore__/receipts/"
	// StraysPrefix is below the notes of uploads, so that the listing of these notes finds strays at no cost.
	StraysPrefix = "__logstore__/uploads/strays/"
	keySuffix    = ".json"
	// maxHour bounds the hours of a valid delivery. Timestamps in nanoseconds end a little before it.
	maxHour = 1 << 22
)

// Outcome says what an operator has done about a stray.
type Outcome string

const (
	// Reclaimed means that the lines were copied from the other bucket and indexed.
	Reclaimed Outcome = "reclaimed"
	// GivenUp means that the lines are not wanted.
	GivenUp Outcome = "given_up"
)

// Receipt says that a bucket has the lines which a delivery had at a number.
type Receipt struct {
	Version int     `json:"version"`
	ID      string  `json:"id"`
	Number  uint64  `json:"number"`
	Outcome Outcome `json:"outcome,omitempty"`
	// Day is when logstore migrate has copied the receipt, and Lacks has the days that it has left behind.
	Day   int64   `json:"day,omitempty"`
	Lacks []int64 `json:"lacks,omitempty"`
}

// Stray is a delivery that the bucket lacks.
type Stray struct {
	Version int `json:"version"`
	Delivery
	// Expires is when the stray ends by itself. It is zero if the stray waits for an operator.
	Expires time.Time `json:"expires,omitzero"`
	// Visitor is set if the member may belong to another installation (visitors.go). Cluster is its cluster label.
	Visitor bool   `json:"visitor,omitempty"`
	Cluster string `json:"cluster,omitempty"`
	// lacks is set if only these days are missing.
	lacks []int64
}

// ownDelivery is a delivery in the file of its member.
type ownDelivery struct {
	Delivery
	// LastUpload is the key of the last index file. It identifies a copy of the bucket that was made without receipts.
	LastUpload string `json:"last_upload,omitempty"`
	// FoundIn is the name of the bucket that last had the delivery, which counts until a bucket has answered.
	FoundIn string `json:"found_in,omitempty"`
	// Closed is set once the member has gone on in a copy of the bucket. More lines would make that copy look behind.
	Closed bool `json:"closed,omitempty"`
	// Files are the local index files of earlier runs whose chunks belong to the delivery.
	Files []string `json:"files,omitempty"`
	// LeftFor is the name of a bucket in which the member has begun anew at LeftAt, without the delivery.
	LeftFor string    `json:"left_for,omitempty"`
	LeftAt  time.Time `json:"left_at,omitzero"`
}

// file is the content of Config.File.
type file struct {
	Version int `json:"version"`
	// Marked is set if the disk had the shipper's marker file.
	Marked bool `json:"marked,omitempty"`
	// Familiar has the names of the buckets in which the disk has once had no stray.
	Familiar []string `json:"familiar,omitempty"`
	// Deliveries are in the order in which they last got lines.
	Deliveries []*ownDelivery `json:"deliveries"`
}

func receiptKey(id string) string { return receiptsPrefix + id + keySuffix }

func strayKey(id string) string { return StraysPrefix + id + keySuffix }

// validID reports whether a text has the form of an ID, and so is safe in a key.
func validID(id string) bool {
	return id != "" && len(id) <= 64 && strings.Trim(id, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == ""
}

// idOf returns the ID in the key of a receipt or a stray.
func idOf(prefix, key string) (id string, ok bool) {
	id = strings.TrimSuffix(strings.TrimPrefix(key, prefix), keySuffix)
	return id, validID(id) && key == prefix+id+keySuffix
}

func (d *Delivery) validate() error {
	hours := d.allHours()
	invalid := func(s Span) bool { return s[0] >= s[1] || s[0] < -maxHour || s[1] > maxHour }
	if !validID(d.ID) || len(d.Streams) != filterBytes || len(hours) == 0 || slices.ContainsFunc(hours, invalid) {
		return errors.New("the record of which bucket received a member's lines has an invalid ID, stream list " +
			"or time range")
	}
	return nil
}

// decode parses JSON into v, of which version is a field.
func decode(text []byte, v any, version *int) error {
	if err := json.Unmarshal(text, v); err != nil || *version == formatVersion {
		return err
	}
	return fmt.Errorf("unsupported file format: its version is %d, expected %d", *version, formatVersion)
}

func parseReceipt(text []byte) (*Receipt, error) {
	r := &Receipt{}
	return r, decode(text, r, &r.Version)
}

func parseStray(text []byte) (*Stray, error) {
	s := &Stray{}
	if err := decode(text, s, &s.Version); err != nil {
		return nil, err
	}
	if err := s.validate(); err != nil {
		return nil, err
	}
	return s, nil
}

func parseFile(text []byte) (file, error) {
	var f file
	if err := decode(text, &f, &f.Version); err != nil {
		return file{}, err
	}
	for _, d := range f.Deliveries {
		if d == nil {
			return file{}, errors.New("the record of which bucket received a member's lines is empty (null)")
		}
		if err := d.validate(); err != nil {
			return file{}, err
		}
	}
	return f, nil
}

// encode returns the JSON of a value that consists of texts, numbers and times.
func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return b
}
