package main

import (
	"container/heap"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// importOptions say how log files become a corpus.
type importOptions struct {
	logs      string
	out       string
	formats   string
	size      int64 // The bytes of lines after which the import stops, or 0.
	span      time.Duration
	shards    int
	batchSize int
}

var importDefaults = importOptions{formats: "proto", span: 6 * time.Hour, shards: 16, batchSize: 1e6}

func cmdImport(args []string) error {
	o := importDefaults
	fs := newFlags("import")
	fs.StringVar(&o.logs, "logs", "", "directory of log files, plain or gzip; each file is a stream")
	fs.StringVar(&o.out, "out", "", "corpus directory to write")
	fs.StringVar(&o.formats, "formats", o.formats, "comma list of proto (snappy protobuf) and json (gzip JSON)")
	fs.DurationVar(&o.span, "span", o.span, "time range for the lines of a file that has no NAME.ns with their times")
	fs.IntVar(&o.shards, "shards", o.shards, "senders the streams are spread over")
	fs.Func("size", "take only so many bytes, such as 200MB, from the oldest lines on", func(s string) (err error) {
		o.size, err = parseSize(s)
		return err
	})
	if err := fs.Parse(args); err != nil {
		return err
	}
	if o.logs == "" || o.out == "" {
		return errors.New("-logs and -out are required")
	}
	return importLogs(o)
}

// corpusOf returns dir if it is a corpus. Otherwise dir has log files, which are imported into the directory of the
// results once: later commands must find the same times and texts as the ingest did.
func corpusOf(dir, results string) (string, error) {
	if m, err := loadManifest(dir); err == nil && m.Lines > 0 {
		return dir, nil
	}
	o := importDefaults
	o.logs, o.out, o.formats = filepath.Clean(dir), filepath.Join(results, "corpus"), "proto,json"
	if m, err := loadManifest(o.out); err == nil && m.Source == o.logs {
		return o.out, nil
	}
	return o.out, importLogs(o)
}

// importLogs writes the lines of all files as a corpus, in the order of their times.
func importLogs(o importOptions) error {
	files, err := openLogFiles(o)
	if err != nil {
		return err
	}
	m := &manifest{Source: o.logs, Shards: o.shards, Apps: map[string]int64{}}
	w, err := newPushWriter(o.out, m, strings.Split(o.formats, ","), o.batchSize)
	if err != nil {
		return err
	}
	seen := map[*logFile]bool{}
	for len(files) > 0 && (o.size == 0 || m.RawBytes < o.size) {
		f := files[0]
		if !seen[f] {
			seen[f], f.shard = true, m.Streams%o.shards
			m.Streams++
		}
		m.Apps[f.stream.pairs[0][1]]++
		if err := w.add(f.shard, f.stream.labels, f.stream.pairs, f.current); err != nil {
			return err
		}
		switch err := f.next(); {
		case err == nil:
			heap.Fix(&files, 0)
		case errors.Is(err, io.EOF):
			heap.Pop(&files)
			f.close()
			if f.cut > 0 {
				fmt.Fprintf(os.Stderr, "%s: %d lines were cut to %d bytes\n", f.name, f.cut, maxLineSize)
			}
		default:
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	if err := w.close(); err != nil {
		return err
	}
	return m.save(o.out)
}

// openLogFiles returns a heap of the files that have lines, each at its first line.
func openLogFiles(o importOptions) (byTime, error) {
	names, err := listLogFiles(o.logs)
	if err != nil {
		return nil, err
	}
	start := time.Now().Add(-5*time.Minute - o.span).Truncate(time.Minute)
	var files byTime
	for _, name := range names {
		f, err := openLogFile(o.logs, name, start, o.span)
		if errors.Is(err, errBinary) {
			fmt.Fprintf(os.Stderr, "%s is left out: %v\n", name, err)
			continue
		}
		if err == nil {
			err = f.next()
		}
		switch {
		case err == nil:
			heap.Push(&files, f)
		case errors.Is(err, io.EOF):
			f.close()
		default:
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no file with lines", o.logs)
	}
	return files, nil
}
