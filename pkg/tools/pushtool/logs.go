package pushtool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// groupSize is the number of entries that are passed on together.
const groupSize = 1000

// logConverter converts the entries of one text to items.
type logConverter struct {
	p        *pusher
	name     string
	set      map[string]string
	labels   string
	metadata []model.Pair
	// exported is set if the text is the output of query -output=export; looked, if that was checked.
	exported, looked bool
	// followed is set if the times of the entries keep equal lines apart already.
	followed bool
	// place replaces pushTimes.unique for a file that shares its stream, so that a follower can continue the push.
	place func(logfile.Entry) int64
	// file is the key in pushState, done the position that an earlier push reached.
	file    string
	done    int64
	summary inputSummary
}

func (p *pusher) converter(name string, set map[string]string) *logConverter {
	return &logConverter{p: p, name: name, set: set, labels: client.FormatLabels(set), metadata: metadataOf(p.flags.metadata)}
}

// convert converts an entry to an item.
func (c *logConverter) convert(e logfile.Entry) (pushItem, error) {
	if c.p.flags.input == inputJSONL && !e.Object {
		return pushItem{}, fmt.Errorf("%s:%d: the line is not a JSON object", c.name, e.Line)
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
		out.isTooLong = len(e.Text) > maxContainerLine && e.Metadata[0].Name == "stream"
		out.entry.Metadata = append(e.Metadata[:len(e.Metadata):len(e.Metadata)], c.metadata...)
	}
	if e.Time == 0 {
		out.entry.Timestamp = c.p.times.now()
		return out, nil
	}
	if c.place != nil {
		out.entry.Timestamp = c.place(e)
	} else if !c.followed {
		out.entry.Timestamp = c.p.times.unique(c.labels, e.Time)
	}
	c.summary.span.add(e.Time)
	return out, nil
}

func (c *logConverter) convertExported(e logfile.Entry) (pushItem, error) {
	one, err := parseLine(e.Text)
	if err != nil {
		return pushItem{}, fmt.Errorf("%s:%d: %w", c.name, e.Line, err)
	}
	set, meta := maps.Clone(c.set), c.p.flags.metadata
	if c.p.flags.labels[pushedFromLabel] == "" {
		delete(set, pushedFromLabel) // An export is the same, whichever machine pushes it.
	}
	if len(one.labels) > 0 {
		if len(c.p.flags.labels) == 0 {
			delete(set, serviceLabel) // The line's own labels name its service.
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
		one.timestamp = c.p.times.now()
	}
	c.summary.span.add(one.timestamp)
	return pushItem{labels: client.FormatLabels(set), end: e.End, entry: wire.PushEntry{Timestamp: one.timestamp, Line: []byte(one.line), Metadata: metadataOf(meta)}}, nil
}

// readLog sends the entries of a file.
func (s *pushSource) readLog(ctx context.Context, f logfile.Found) error {
	if f.Pipe {
		return s.readPipe(ctx, f)
	}
	file, r, err := logfile.OpenEntries(f.Path, s.options(f))
	if err != nil {
		return err
	}
	defer file.Close()
	c := s.p.converter(f.Path, s.p.labelsOf(logfile.LogName(f.Path)))
	c.file, c.done = f.Path, s.p.state.done(f.Path)
	if path, err := filepath.Abs(f.Path); err == nil && s.flags.sharesStream(s.paths, path) {
		describe := s.numbering.Begin(logfile.LogName(path))
		c.place = func(e logfile.Entry) int64 { return s.lanes.place(new(describe(e))) }
	}
	if c.done > 0 && !s.flags.quiet {
		s.p.io.Notef("%s: resuming an interrupted push; use -restart to start over", f.Path)
	}
	return s.read(ctx, c, r)
}

// readPipe sends the entries of a file that can be read only once.
func (s *pushSource) readPipe(ctx context.Context, f logfile.Found) error {
	file, err := logfile.Open(f.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	return s.readGrowing(ctx, s.p.converter(f.Path, s.p.labelsOf(logfile.LogName(f.Path))), file, s.options(logfile.Found{}))
}

// readGrowing sends the entries of a text as they arrive.
func (s *pushSource) readGrowing(ctx context.Context, c *logConverter, text io.Reader, opts logfile.Options) error {
	opts.Grows = true
	r, err := logfile.NewReader(text, opts)
	if err != nil {
		return explainOpenError(c.name, fmt.Errorf("%s: %w", c.name, err))
	}
	return s.read(ctx, c, r)
}

// read sends the entries of r in groups, and an incomplete group before it waits for more.
func (s *pushSource) read(ctx context.Context, c *logConverter, r *logfile.Reader) error {
	items := make([]pushItem, 0, groupSize)
	var stopped error
	send := func() {
		if len(items) > 0 && stopped == nil {
			stopped = s.send(ctx, items)
			items = make([]pushItem, 0, groupSize)
		}
	}
	r.BeforeWaiting(send)
	for {
		e, err := r.Next()
		if stopped != nil {
			return stopped
		}
		if errors.Is(err, io.EOF) {
			s.finish(c, r.Guesses())
			return s.send(ctx, items)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("%s: %w", c.name, err), s.send(ctx, items))
		}
		item, err := c.convert(e)
		if err != nil {
			return errors.Join(err, s.send(ctx, items)) // the entries before it are valid
		}
		if item.file = c.file; e.EndsAfter(c.done) {
			items = append(items, item)
		}
		c.summary.entries++
		if len(items) == groupSize {
			send()
		}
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
