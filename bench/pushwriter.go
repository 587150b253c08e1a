package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
)

// pushWriter gathers the entries of each shard into pushes, and writes the pushes as the frames of a corpus.
type pushWriter struct {
	manifest  *manifest
	batchSize int
	outputs   []pushOutput
	pending   []pendingPush // By shard.
	sample    lineSample
	encoded   []byte
}

// pushOutput is the file with the frames of one format.
type pushOutput struct {
	format string
	file   *os.File
	w      *bufio.Writer
}

// pendingPush is a push that is not full yet.
type pendingPush struct {
	frame    frame
	streams  []*batchStream
	byLabels map[string]*batchStream
}

// newPushWriter creates the files of a corpus in dir. The writer counts what it writes in m.
func newPushWriter(dir string, m *manifest, formats []string, batchSize int) (*pushWriter, error) {
	if m.Shards < 1 {
		return nil, errors.New("-shards must be at least 1")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	m.Frames, m.Wire = map[string]int64{}, map[string]int64{}
	w := &pushWriter{manifest: m, batchSize: batchSize, pending: make([]pendingPush, m.Shards)}
	for _, format := range formats {
		if format != "proto" && format != "json" {
			return nil, fmt.Errorf("unknown format %q: the formats are proto and json", format)
		}
		file, err := os.Create(filepath.Join(dir, "batches."+format+".bin"))
		if err != nil {
			return nil, err
		}
		w.outputs = append(w.outputs, pushOutput{format: format, file: file, w: bufio.NewWriterSize(file, 4<<20)})
	}
	return w, nil
}

// add adds an entry of a stream to the push of a shard. The writer keeps the entry's line.
func (w *pushWriter) add(shard int, labels string, pairs [][2]string, e entry) error {
	p, m := &w.pending[shard], w.manifest
	s := p.byLabels[labels]
	if s == nil {
		if p.byLabels == nil {
			p.byLabels = map[string]*batchStream{}
		}
		s = &batchStream{labels: labels, pairs: pairs}
		p.byLabels[labels] = s
		p.streams = append(p.streams, s)
	}
	s.entries = append(s.entries, e)
	p.frame.Lines++
	p.frame.Raw += len(e.line)
	p.frame.MaxTS = e.ts
	if m.Lines == 0 {
		m.Start = e.ts
	}
	m.End = e.ts
	m.Lines++
	m.RawBytes += int64(len(e.line))
	w.sample.add(e.line)
	if p.frame.Raw < w.batchSize {
		return nil
	}
	return w.flush(shard)
}

func (w *pushWriter) flush(shard int) error {
	p := w.pending[shard]
	if p.frame.Lines == 0 {
		return nil
	}
	w.pending[shard] = pendingPush{}
	p.frame.Shard = shard
	for _, out := range w.outputs {
		p.frame.Body = w.encode(out.format, p.streams)
		w.manifest.Frames[out.format]++
		w.manifest.Wire[out.format] += int64(len(p.frame.Body))
		if err := writeFrame(out.w, &p.frame); err != nil {
			return err
		}
	}
	return nil
}

// encode returns the body of a push: snappy protobuf or gzip JSON.
func (w *pushWriter) encode(format string, streams []*batchStream) []byte {
	if format == "proto" {
		w.encoded = encodeProto(w.encoded[:0], streams)
		return snappy.Encode(nil, w.encoded)
	}
	w.encoded = encodeJSON(w.encoded[:0], streams)
	var body bytes.Buffer
	z, _ := gzip.NewWriterLevel(&body, 3) // The level is valid, and writes to a buffer do not fail.
	z.Write(w.encoded)
	z.Close()
	return body.Bytes()
}

// close writes the pushes that are not full, closes the files, and puts the texts of searches into the manifest.
func (w *pushWriter) close() error {
	var errs []error
	for shard := range w.pending {
		errs = append(errs, w.flush(shard))
	}
	for _, out := range w.outputs {
		errs = append(errs, out.w.Flush(), out.file.Close())
	}
	w.manifest.Searches = chooseSearches(w.sample.lines)
	return errors.Join(errs...)
}
