package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

// maxLineSize is the longest line that the stores accept with their defaults. Longer lines are cut.
const maxLineSize = 250_000

// logFile reads the entries of one file, in order.
type logFile struct {
	name   string // The path below the directory of the corpus.
	stream batchStream
	shard  int
	files  []*os.File
	lines  *bufio.Reader
	number int // The number of the current line, from 1.

	// The times come from times if the file has a companion NAME.ns. Otherwise they follow the position in the file.
	times   *bufio.Scanner
	start   int64
	perByte float64
	offset  int64

	current entry
	cut     int // The number of lines that were longer than maxLineSize.
}

// listLogFiles returns the regular files below dir, relative to dir, without hidden files and files of times.
func listLogFiles(dir string) ([]string, error) {
	var names []string
	root := os.DirFS(dir)
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if strings.HasPrefix(d.Name(), ".") {
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if info, err := fs.Stat(root, name); err == nil && info.Mode().IsRegular() && filepath.Ext(name) != ".ns" {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return names, nil
}

// appOf returns the name of a file without extensions and without a number at its end: nginx for nginx-07.log.gz.
func appOf(name string) string {
	base, _, _ := strings.Cut(filepath.Base(name), ".")
	if app := strings.TrimRight(base, "0123456789-_"); app != "" {
		return app
	}
	return base
}

// errBinary says that a file is no text.
var errBinary = errors.New("the file is neither text nor gzip")

// openLogFile opens a file. If it has no companion with times, its lines are spread over span from start on.
func openLogFile(dir, name string, start time.Time, span time.Duration) (_ *logFile, err error) {
	app := appOf(name)
	f := &logFile{name: name, start: start.UnixNano()}
	f.stream.labels = fmt.Sprintf("{app=%q, filename=%q}", app, name)
	f.stream.pairs = [][2]string{{"app", app}, {"filename", name}}
	defer func() {
		if err != nil {
			f.close()
		}
	}()
	path := filepath.Join(dir, name)
	if f.lines, err = f.openText(path); err != nil {
		return nil, err
	}
	if head, _ := f.lines.Peek(512); bytes.IndexByte(head, 0) >= 0 {
		return nil, errBinary
	}
	plain := strings.TrimSuffix(path, ".gz")
	times, err := f.openText(strings.TrimSuffix(plain, filepath.Ext(plain)) + ".ns")
	if err == nil {
		f.times = bufio.NewScanner(times)
		return f, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	text, err := f.openText(path)
	if err != nil {
		return nil, err
	}
	size, err := io.Copy(io.Discard, text)
	if err != nil {
		return nil, err
	}
	f.perByte = float64(span) / float64(max(size, 1))
	return f, nil
}

// openText opens a file, and decompresses it if it is gzip.
func (f *logFile) openText(path string) (*bufio.Reader, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	f.files = append(f.files, file)
	r := bufio.NewReader(file)
	if magic, _ := r.Peek(2); string(magic) != "\x1f\x8b" {
		return r, nil
	}
	z, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	return bufio.NewReader(z), nil
}

func (f *logFile) close() {
	for _, file := range f.files {
		file.Close()
	}
}

// next reads the next line that is not blank into f.current. It returns io.EOF after the last one.
func (f *logFile) next() error {
	for {
		line, err := f.lines.ReadBytes('\n')
		if err != nil && (!errors.Is(err, io.EOF) || len(line) == 0) {
			return err
		}
		f.number++
		ts, err := f.nextTime(len(line))
		if err != nil {
			return err
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if len(line) > maxLineSize {
			line = line[:maxLineSize]
			f.cut++
		}
		// Stores differ in what they do with invalid UTF-8, with equal entries and with entries out of order.
		f.current = entry{ts: max(ts, f.current.ts+1), line: bytes.ToValidUTF8(line, []byte("?"))}
		return nil
	}
}

// nextTime returns the time of the line that was just read, which has size bytes.
func (f *logFile) nextTime(size int) (int64, error) {
	if f.times == nil {
		f.offset += int64(size)
		return f.start + int64(float64(f.offset)*f.perByte), nil
	}
	if !f.times.Scan() {
		return 0, fmt.Errorf("its .ns file has no time for line %d", f.number)
	}
	ts, err := strconv.ParseInt(strings.TrimSpace(f.times.Text()), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("line %d of its .ns file must be nanoseconds since 1970: %w", f.number, err)
	}
	return ts, nil
}

// byTime is a heap of files, with the file whose current entry is the oldest on top.
type byTime []*logFile

func (h byTime) Len() int           { return len(h) }
func (h byTime) Less(i, j int) bool { return h[i].current.ts < h[j].current.ts }
func (h byTime) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *byTime) Push(f any)        { *h = append(*h, f.(*logFile)) }

func (h *byTime) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
