package logcli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/logfile"
)

// groupSize is the number of entries that are passed on together.
const groupSize = 1000

// logConverter converts the entries of one text to items.
type logConverter struct {
	s        *pushSource
	name     string
	set      map[string]string
	labels   string
	metadata []model.Pair
	// exported is set if the text is the output of query -output=export; looked, if that was checked.
	exported, looked bool
	// file is the key in pushState, done the position that an earlier push reached.
	file string
	done int64
}

func (s *pushSource) converter(name string, set map[string]string) *logConverter {
	return &logConverter{s: s, name: name, set: set, labels: formatLabels(set), metadata: metadataOf(s.flags.metadata)}
}

// convert converts an entry to an item.
func (c *logConverter) convert(e logfile.Entry) (pushItem, error) {
	if c.s.flags.input == inputJSONL && !e.Object {
		return pushItem{}, fmt.Errorf("%s:%d: the line is no JSON object", c.name, e.Line)
	}
	if e.Object && !c.looked {
		one, err := parseLine(e.Text)
		c.looked, c.exported = true, err == nil && (one.labels != nil || one.timestamp != 0)
	}
	if c.exported {
		return c.convertExported(e)
	}
	if len(c.set) == 0 {
		return pushItem{}, fmt.Errorf("%s:%d: the line has no labels, and there is no -label", c.name, e.Line)
	}
	out := pushItem{labels: c.labels, end: e.End, entry: wire.PushEntry{Timestamp: e.Time, Line: e.Text, Metadata: c.metadata}}
	if len(e.Metadata) > 0 {
		out.entry.Metadata = append(e.Metadata[:len(e.Metadata):len(e.Metadata)], c.metadata...)
	}
	if e.Time == 0 {
		c.s.last = max(c.s.last+1, time.Now().UnixNano())
		out.entry.Timestamp = c.s.last
		return out, nil
	}
	c.s.p.span.own = true
	out.entry.Timestamp = c.s.uniqueTime(c.labels, e.Time)
	return out, nil
}

func (c *logConverter) convertExported(e logfile.Entry) (pushItem, error) {
	one, err := parseLine(e.Text)
	if err != nil {
		return pushItem{}, fmt.Errorf("%s:%d: %w", c.name, e.Line, err)
	}
	set, meta := c.set, c.s.flags.metadata
	if len(one.labels) > 0 {
		set = maps.Clone(set)
		if set == nil {
			set = map[string]string{}
		}
		maps.Copy(set, one.labels)
	}
	if len(one.metadata) > 0 {
		meta = maps.Clone(meta)
		maps.Copy(meta, one.metadata)
	}
	if len(set) == 0 {
		return pushItem{}, fmt.Errorf("%s:%d: the line has no labels, and there is no -label", c.name, e.Line)
	}
	if one.timestamp == 0 {
		c.s.last = max(c.s.last+1, time.Now().UnixNano())
		one.timestamp = c.s.last
	}
	c.s.p.span.own = true
	return pushItem{labels: formatLabels(set), end: e.End, entry: wire.PushEntry{Timestamp: one.timestamp, Line: []byte(one.line), Metadata: metadataOf(meta)}}, nil
}

// recentTimes are the last timestamps of a stream and their numbers of lines.
type recentTimes struct {
	at    [16]int64
	count [16]int64
	next  int
}

// uniqueTime returns different timestamps for equal ones, since the store drops duplicates. Repeated pushes of a file get
// the same timestamps.
func (s *pushSource) uniqueTime(labels string, at int64) int64 {
	t := s.times[labels]
	if t == nil {
		t = &recentTimes{}
		s.times[labels] = t
	}
	for i, known := range t.at {
		if known == at {
			t.count[i]++
			return at + t.count[i]
		}
	}
	t.at[t.next], t.count[t.next] = at, 0
	t.next = (t.next + 1) % len(t.at)
	return at
}

// readLog sends the entries of a file.
func (s *pushSource) readLog(ctx context.Context, f logfile.Found) error {
	file, r, err := logfile.OpenEntries(f.Path, s.options(f))
	if err != nil {
		return err
	}
	defer file.Close()
	c := s.converter(f.Path, s.labelsOf(f.Path))
	c.file, c.done = f.Path, s.p.state.done(f.Path)
	if c.done > 0 && !s.flags.quiet {
		s.p.io.Notef("%s: goes on where an earlier push was interrupted; -restart begins anew", f.Path)
	}
	return s.read(ctx, c, r)
}

// follow sends the entries of a file, and new ones until the command is stopped.
func (s *pushSource) follow(ctx context.Context, f logfile.Found) error {
	file, err := logfile.Follow(ctx, f.Path)
	if err != nil {
		return err
	}
	return s.readGrowing(ctx, f.Path, s.labelsOf(f.Path), file, s.options(logfile.Found{}))
}

// readGrowing sends the entries of a text as they arrive.
func (s *pushSource) readGrowing(ctx context.Context, name string, set map[string]string, text io.Reader, opts logfile.Options) error {
	opts.Grows = true
	r, err := logfile.NewReader(text, opts)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return s.read(ctx, s.converter(name, set), r)
}

// read sends the entries of r in groups, and an incomplete group before it waits for more.
func (s *pushSource) read(ctx context.Context, c *logConverter, r *logfile.Reader) error {
	items := make([]pushItem, 0, groupSize)
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			s.addGuesses(r.Guesses())
			return s.send(ctx, items)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", c.name, err), s.send(ctx, items))
		}
		item, err := c.convert(e)
		if err != nil {
			return errors.Join(err, s.send(ctx, items)) // the entries before it are valid
		}
		if item.file = c.file; e.End > c.done {
			items = append(items, item)
		}
		if len(items) == groupSize || !r.Buffered() {
			if err := s.send(ctx, items); err != nil {
				return err
			}
			items = make([]pushItem, 0, groupSize)
		}
	}
}

// addGuesses records what was inferred.
func (s *pushSource) addGuesses(g logfile.Guesses) {
	add := func(text string) {
		if !slices.Contains(s.p.span.guesses, text) {
			s.p.span.guesses = append(s.p.span.guesses, text)
		}
	}
	if g.Zone != nil {
		add("times read as " + zoneName(g.Zone))
	}
	if g.Year {
		add("year inferred from when the file was last written")
	}
	if g.Day {
		add("day inferred from when the file was last written")
	}
	if g.Time {
		add("no times found, so lines have the time of reading")
	}
}

// zoneName returns a time zone in the format of -timezone.
func zoneName(zone *time.Location) string {
	if zone != time.Local {
		return zone.String()
	}
	if name := os.Getenv("TZ"); name != "" {
		return strings.TrimPrefix(name, ":")
	}
	if target, err := filepath.EvalSymlinks("/etc/localtime"); err == nil {
		if _, name, ok := strings.Cut(target, "zoneinfo/"); ok {
			return name
		}
	}
	name, _ := time.Now().Zone()
	return name
}
