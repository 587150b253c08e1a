package ingester

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"logstore/pkg/format/chunk"
	"logstore/pkg/wal"
)

// LogReport describes the content of a directory of write-ahead logs.
type LogReport struct {
	Logs []LogContent `json:"logs"`
	// Tenants counts the entries in the data log, flushed or not.
	Tenants map[string]*TenantContent `json:"tenants"`
}

// LogContent describes one of the logs: data (pushes), parts (checkpoints and pages) or marks (flushed sequence
// numbers).
type LogContent struct {
	Name    string   `json:"name"`
	Records int64    `json:"records"`
	Bytes   int64    `json:"bytes"`
	First   uint64   `json:"first_segment"`
	Last    uint64   `json:"last_segment"`
	Damages []string `json:"damages"`
}

// TenantContent has the counts of a tenant.
type TenantContent struct {
	Streams int64 `json:"streams"`
	Entries int64 `json:"entries"`
	Bytes   int64 `json:"bytes"`
	// Oldest and Newest are in nanoseconds.
	Oldest int64 `json:"oldest_ns"`
	Newest int64 `json:"newest_ns"`
}

func (t *TenantContent) add(r *entryBatch, bytes int) {
	if t.Entries == 0 {
		t.Oldest, t.Newest = r.Oldest, r.Newest
	}
	t.Entries += int64(r.Entries)
	t.Bytes += int64(bytes)
	t.Oldest, t.Newest = min(t.Oldest, r.Oldest), max(t.Newest, r.Newest)
}

// InspectLog reads the write-ahead logs in a directory and changes nothing. each, if it is not nil, is called for every
// record with the log's name, the position and a short description.
func InspectLog(ctx context.Context, dir string, each func(log string, segment uint64, offset int64, text string)) (*LogReport, error) {
	report := &LogReport{Tenants: map[string]*TenantContent{}}
	v := &logViewer{report: report, streams: map[uint64]string{}}
	found := false
	for _, name := range []string{"parts", "data", "marks"} {
		sub := filepath.Join(dir, name)
		if _, err := os.Stat(sub); err != nil {
			continue
		}
		found = true
		r, err := wal.Inspect(sub, wal.OS)
		if err != nil {
			return nil, err
		}
		c := LogContent{Name: name, Damages: []string{}}
		for r.Next() {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			seg, offset := r.Position()
			if c.Records == 0 {
				c.First = seg
			}
			c.Records++
			c.Bytes += int64(len(r.Record()))
			c.Last = seg
			text, err := v.record(r.Record())
			if err != nil {
				c.Damages = append(c.Damages, fmt.Sprintf("segment %d, offset %d: %v", seg, offset, err))
			}
			if each != nil {
				each(name, seg, offset, text)
			}
		}
		for _, d := range r.Damages() {
			c.Damages = append(c.Damages, d.Error())
		}
		if err := r.Err(); err != nil {
			return nil, err
		}
		report.Logs = append(report.Logs, c)
	}
	if !found {
		return nil, fmt.Errorf("cannot read a write-ahead log in %s: it has no data, parts or marks subdirectory", dir)
	}
	return report, nil
}

// logViewer decodes records for a report.
type logViewer struct {
	report  *LogReport
	streams map[uint64]string // tenants by number of a stream
	buffer  []byte
}

func (v *logViewer) define(def definition) {
	if _, ok := v.streams[def.id]; ok {
		return
	}
	v.streams[def.id] = def.tenant
	v.tenant(def.tenant).Streams++
}

func (v *logViewer) tenant(name string) *TenantContent {
	t := v.report.Tenants[name]
	if t == nil {
		t = &TenantContent{}
		v.report.Tenants[name] = t
	}
	return t
}

// record counts a record and returns a short description.
func (v *logViewer) record(b []byte) (string, error) {
	if len(b) == 0 {
		return "empty", errRecord
	}
	whole := b
	kind, b := b[0], b[1:]
	switch kind {
	case recordPush, recordCompressedPush:
		push, err := pushOf(whole, &v.buffer)
		if err != nil {
			return "push", err
		}
		return v.push(push)
	case recordCheckpoint:
		def, _, object, err := readCheckpoint(b)
		if err != nil {
			return "part", err
		}
		v.define(def)
		_, err = chunk.OpenHeader(object)
		return fmt.Sprintf("part of a chunk of %s of tenant %s, %d bytes", def.labels, def.tenant, len(object)), err
	case recordSpill:
		items, size, _, err := readPage(b)
		entries := 0
		for k := range items {
			v.define(items[k].def)
			entries += int(items[k].fragment.entries)
		}
		return fmt.Sprintf("page of %d bytes with %d entries of %d streams", size, entries, len(items)), err
	case recordFlushed:
		n := 0
		err := readMarks(b, func(uint64, seqSet) { n++ })
		return fmt.Sprintf("%d chunks were flushed", n), err
	}
	return "unknown", fmt.Errorf("%w: unknown type %d", errRecord, kind)
}

func (v *logViewer) push(b []byte) (string, error) {
	batches, entries := 0, 0
	var bad error
	err := readPush(b, v.define, func(id uint64, r entryBatch) {
		data := b[r.lo:r.hi]
		if err := r.Scan(data); err != nil {
			bad = err
			return
		}
		batches++
		entries += r.Entries
		v.tenant(v.streams[id]).add(&r, len(data))
	})
	return fmt.Sprintf("push of %d entries in %d batches", entries, batches), errors.Join(err, bad)
}
