package pushtool

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/model"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// pushSource reads the inputs of a push, one after the other.
type pushSource struct {
	p     *pusher
	flags *pushFlags
	stdin io.Reader
	files []logfile.Found
	to    chan<- []pushItem
	// surveyed has the options with which files were read before.
	surveyed map[string]logfile.Options
	// These place the lines of files that share a stream, as those of a shipper do.
	paths     []string
	numbering logfile.Numbering
	lanes     lanes
}

// newPushSource finds the files and sorts them.
func newPushSource(p *pusher, args []string, to chan<- []pushItem) (*pushSource, error) {
	s := &pushSource{p: p, flags: p.flags, stdin: p.io.Stdin, to: to, surveyed: map[string]logfile.Options{}}
	var names []string
	for _, arg := range args {
		if arg != "-" {
			names = append(names, arg)
		}
	}
	if len(names) == len(args) {
		s.stdin = nil
	} else if s.stdin == nil {
		return nil, errors.New("there is no standard input")
	}
	var err error
	if s.paths, _, err = splitPipes(names); err != nil {
		return nil, err
	}
	s.numbering = logfile.Numbering{}
	if s.files, err = logfile.Find(names, p.flags.exclude, func(err error) {
		p.io.Notef("skipped %v",
			err)
	}); err != nil {
		return nil, err
	}
	if len(names) > 0 && len(s.files) == 0 {
		return nil, fmt.Errorf("there are no files in %s", strings.Join(names, ", "))
	}
	if p.flags.input == inputRaw {
		return s, nil
	}
	if err := logfile.Sort(s.files, s.firstTime); err != nil {
		return nil, err
	}
	s.files = slices.DeleteFunc(s.files, func(f logfile.Found) bool { return f.First < 0 })
	if !p.flags.restart {
		// The saved positions are offsets in the decoded text, so that they hold for one encoding only. Earlier releases
		// applied the encoding to lines in UTF-8, too.
		encoding := p.flags.encodingName
		if encoding != "" {
			encoding += " or utf-8"
		}
		p.state = openPushState(p.client.Address(), p.client.Tenant(), client.FormatLabels(p.flags.labels)+encoding, s.files)
	}
	return s, nil
}

// firstTime returns the time of a file's first entry, -1 if it is not to be pushed.
func (s *pushSource) firstTime(f logfile.Found) (int64, error) {
	if f.Pipe {
		return 0, nil
	}
	file, r, err := logfile.OpenEntries(f.Path, s.options(f))
	switch {
	case !f.Named && (errors.Is(err, logfile.ErrNoText) || errors.Is(err, fs.ErrPermission)):
		s.p.io.Notef("skipped %v", err)
		return -1, nil
	case err != nil:
		return 0, explainOpenError(f.Path, err)
	}
	defer file.Close()
	s.surveyed[f.Path] = r.Options()
	e, err := r.Next()
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, fmt.Errorf("%s: %w", f.Path, err)
	}
	return e.Time, nil
}

// explainOpenError names the flag that helps if the dates of an input are ambiguous.
func explainOpenError(name string, err error) error {
	if errors.Is(err, logfile.ErrDateOrder) {
		return cli.Usagef("%s has dates such as 03/04/2025, which may be the 3rd of April or the 4th of March: use "+
			"-date-order=dmy (day, month, year) or -date-order=mdy (month, day, year)", name)
	}
	return err
}

func (s *pushSource) options(f logfile.Found) logfile.Options {
	if opts, ok := s.surveyed[f.Path]; ok {
		return opts
	}
	return s.flags.options(f.Modified)
}

func (p *pushFlags) options(latest time.Time) logfile.Options {
	raw := p.input == inputRaw
	return logfile.Options{
		Zone:        p.location,
		ZoneAssumed: p.zone == "",
		Order:       p.order,
		Encoding:    p.encoding,
		Latest:      latest,
		Raw:         raw,
		Binary:      raw,
		SingleLines: !p.join,
		FirstLine:   p.firstLine,
	}
}

func (s *pushSource) run(ctx context.Context) error {
	if s.stdin != nil {
		if err := s.readStdin(ctx); err != nil {
			return err
		}
	}
	for _, f := range s.files {
		if err := s.readLog(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

func (s *pushSource) readStdin(ctx context.Context) error {
	text, err := logfile.Unpack(s.stdin)
	if err != nil {
		return fmt.Errorf("%s: %w", stdinName, err)
	}
	opts := s.options(logfile.Found{})
	if s.flags.input == inputAuto {
		opts.Raw, opts.JoinCrashes = true, true
	}
	return s.readGrowing(ctx, s.p.converter(stdinName, s.flags.withGivenLabels(map[string]string{})), text, opts)
}

func (s *pushSource) send(ctx context.Context, items []pushItem) error {
	if len(items) == 0 {
		return nil
	}
	select {
	case s.to <- items:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func metadataOf(set map[string]string) []model.Pair {
	var out []model.Pair
	for _, name := range slices.Sorted(maps.Keys(set)) {
		out = append(out, model.Pair{Name: name, Value: set[name]})
	}
	return out
}

// jsonLine is a line of JSON input. A timestamp of 0 is missing.
type jsonLine struct {
	line             string
	timestamp        int64
	labels, metadata map[string]string
}

// parseLine reads a line in the format of query -output=export. Unknown fields are an error, since they would be lost silently.
func parseLine(text []byte) (jsonLine, error) {
	var in struct {
		Line      *string           `json:"line"`
		Timestamp json.RawMessage   `json:"timestamp"`
		Labels    map[string]string `json:"labels"`
		Metadata  map[string]string `json:"metadata"`
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&in); err != nil {
		return jsonLine{}, fmt.Errorf("the line is not a JSON object with the keys line, timestamp, labels "+
			"and metadata: %w", err)
	}
	if d.More() {
		return jsonLine{}, errors.New("there is more than one object in the line")
	}
	if in.Line == nil {
		return jsonLine{}, errors.New(`the key "line" is missing`)
	}
	at, err := parseTimestamp(in.Timestamp)
	return jsonLine{line: *in.Line, timestamp: at, labels: in.Labels, metadata: in.Metadata}, err
}

func parseTimestamp(raw json.RawMessage) (int64, error) {
	text := string(raw)
	if text == "" || text == "null" {
		return 0, nil
	}
	var s string
	if json.Unmarshal(raw, &s) == nil {
		text = s
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, nil
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return 0, fmt.Errorf("the timestamp %s is neither RFC 3339 nor nanoseconds since 1970", strconv.Quote(text))
	}
	return t.UnixNano(), nil
}
