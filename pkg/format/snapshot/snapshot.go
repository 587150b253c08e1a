package snapshot

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// Version is the version of the format that this release writes and reads.
const Version = 1

// NameLayout formats the time in a snapshot's name. Names sort by time.
const NameLayout = "20060102T150405Z"

var (
	// ErrDamaged is wrapped by the error for bytes that are no whole snapshot.
	ErrDamaged = errors.New("the snapshot is damaged")
	// ErrVersion is wrapped by the error for a format that this release does not know.
	ErrVersion = errors.New("the snapshot was written by a later release of logstore; use that release")
)

// Snapshot is the content of a store at one backup.
type Snapshot struct {
	Version int `json:"version"`
	// Started is when the backup began to read the store.
	Started time.Time `json:"started"`
	// Flushed is set if all members had flushed their lines before.
	Flushed bool `json:"flushed"`
	// DeletesEnabled is set if the store carried out delete requests.
	DeletesEnabled bool `json:"deletes_enabled"`
	// State has the items of each kind of state, by kind and key.
	State map[string]map[string]Item `json:"state"`
	// RulesMarked is set if the home of the rules had its marker object.
	RulesMarked bool `json:"rules_marked,omitempty"`
	// Receipts are the receipts of the members' uploads, by the name of their bucket. Days has that name for each day.
	Receipts json.RawMessage  `json:"receipts,omitempty"`
	Days     map[int64]string `json:"days,omitempty"`
	// Problems are the chunks that the store had lost, or had only in a damaged form.
	Problems []Problem `json:"problems,omitempty"`
	// Compared is set if the backup has compared the store with the earlier snapshots. Lost is the result.
	Compared bool      `json:"compared,omitempty"`
	Lost     []LostDay `json:"lost,omitempty"`
}

// RulesDay is the LostDay.Day of lost rule groups.
const RulesDay = "rules"

// LostDay is a tenant's day of which the store has lost lines.
type LostDay struct {
	Tenant string `json:"tenant"`
	// Day is a date in UTC, such as 2026-01-10, or RulesDay.
	Day string `json:"day"`
	// Snapshot is the last snapshot that has the lines.
	Snapshot string `json:"snapshot"`
	// Pending is set if a delete request would explain the loss, but may still be cancelled.
	Pending bool `json:"pending,omitempty"`
}

// Item is one unit of state, such as a delete request or a rule group. The fields are those of home.Item.
type Item struct {
	Body    []byte    `json:"body"`
	Changed time.Time `json:"changed"`
	Fixed   bool      `json:"fixed,omitempty"`
}

// Problem is a chunk that could not be read, or only in part.
type Problem struct {
	Key   string `json:"key"`
	Error string `json:"error"`
}

// Chunk is a chunk with the size of its object.
type Chunk struct {
	model.ChunkRef
	Size int64
}

// Name returns the chunk with the layout that all keys of a backup have.
func (c Chunk) Name() schema.ChunkName {
	return schema.ChunkName{ChunkRef: c.ChunkRef, Layout: schema.Nested}
}

// Marshal encodes a snapshot with the chunks of which the backup has an object.
func Marshal(s *Snapshot, chunks iter.Seq[Chunk]) ([]byte, error) {
	var object bytes.Buffer
	compressor := gzip.NewWriter(&object)
	w := bufio.NewWriter(compressor)
	if err := json.NewEncoder(w).Encode(s); err != nil {
		return nil, fmt.Errorf("cannot encode the snapshot: %w", err)
	}
	for c := range chunks {
		_, _ = fmt.Fprintf(w, "%d %s\n", c.Size, c.Name().Key()) // Flush returns the error.
	}
	err := errors.Join(w.Flush(), compressor.Close())
	return object.Bytes(), err
}

// Unmarshal decodes a snapshot, and calls each with its chunks, which may be millions. The checksum of gzip covers all
// of it, so a part is never taken for the whole. After an error the caller must discard the chunks that it has got.
func Unmarshal(object []byte, each func(Chunk)) (*Snapshot, error) {
	s, err := decode(object, each)
	if err != nil && !errors.Is(err, ErrVersion) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return s, err
}

func decode(object []byte, each func(Chunk)) (*Snapshot, error) {
	decompressor, err := gzip.NewReader(bytes.NewReader(object))
	if err != nil {
		return nil, err
	}
	r := bufio.NewReader(decompressor)
	header, err := r.ReadBytes('\n')
	if err != nil {
		return nil, err
	}
	s := &Snapshot{}
	err = json.Unmarshal(header, s)
	switch {
	case s.Version > Version: // Its fields may have other types, so this comes before the error.
		return nil, fmt.Errorf("unsupported format version %d: %w", s.Version, ErrVersion)
	case err != nil:
		return nil, err
	case s.Version != Version:
		return nil, errors.New("its header has no format version")
	}

	tenant := ""
	for {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return s, nil
		}
		if err != nil {
			return nil, err
		}
		number, key, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		size, sizeErr := strconv.ParseInt(number, 10, 64)
		name, keyErr := schema.ParseChunkKeyOf(tenant, []byte(key))
		if sizeErr != nil || keyErr != nil {
			return nil, fmt.Errorf("invalid line %.100q: expected the size and key of a chunk", line)
		}
		tenant = name.Tenant
		each(Chunk{ChunkRef: name.ChunkRef, Size: size})
	}
}
