package logfile

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
)

// recording is the output of a program, with the events that the program has noted. See testdata/programs/README.md.
type recording struct {
	name  string
	lines []recordedLine
}

type recordedLine struct {
	at     time.Time
	stream string
	event  string
	level  string
	text   string
}

func (l *recordedLine) isError() bool { return l.level == "error" || l.level == "crash" }

func loadRecordings(t testing.TB, set string) (all []recording) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata/programs/recordings", set, "*.tsv"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		r := recording{name: filepath.Base(path)}
		var start time.Time
		for row := range strings.Lines(string(text)) {
			if strings.HasPrefix(row, "# run ") {
				start, err = time.Parse(time.RFC3339Nano, strings.Fields(row)[3])
				require.NoError(t, err)
				continue
			}
			cells := strings.SplitN(strings.TrimSuffix(row, "\n"), "\t", 6)
			micros, err := strconv.Atoi(cells[1])
			require.NoError(t, err)
			at := start.Add(time.Duration(micros) * time.Microsecond)
			r.lines = append(r.lines, recordedLine{at, cells[2], cells[3], cells[4], cells[5]})
		}
		all = append(all, r)
	}
	return all
}

func (r *recording) file(wrap wrapper) string {
	var file strings.Builder
	for _, line := range r.lines {
		file.WriteString(wrap(line.at, line.stream, line.text))
	}
	return file.String()
}

// storedText is the text of an entry. Its stream is empty if the file does not tell stdout from stderr.
type storedText struct {
	stream string
	text   string
}

func storedTextOf(e *Entry) storedText {
	if len(e.Metadata) == 0 {
		return storedText{text: string(e.Text)}
	}
	return storedText{stream: e.Metadata[0].Value, text: string(e.Text)}
}

// score counts the mistakes of a way to join lines.
type score struct {
	events int
	// merged counts the events that share an entry with an earlier one, and split those that lie in several entries.
	merged int
	split  int

	errors int
	// hidden counts the errors that no entry with an error's level stands for. An entry stands for at most one.
	hidden       int
	hiddenEvents []string
	// invented counts the other entries with an error's level.
	invented int

	crashes int
	// wholeCrashes are exactly one entry, which is an error.
	wholeCrashes int
}

var replayedPrefix = regexp.MustCompile(`(?m)^(shop-1  \| |\S{19}\.\d{9}\+00:00 )`)

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

// align returns the lines of each entry. It fails unless the entries have each line once and in order.
func (r *recording) align(t *testing.T, entries []storedText) [][]recordedLine {
	t.Helper()
	rest, left := map[string][]recordedLine{}, 0
	for _, line := range r.lines {
		if withoutSpace(line.text) != "" {
			rest[""], rest[line.stream] = append(rest[""], line), append(rest[line.stream], line)
			left++
		}
	}

	aligned := make([][]recordedLine, len(entries))
	for i, e := range entries {
		// White space does not count, since a JSON object of several lines is stored without it.
		for text := withoutSpace(replayedPrefix.ReplaceAllString(e.text, "")); text != ""; left-- {
			require.NotEmpty(t, rest[e.stream], "%s: a line too many in %q", r.name, e.text)
			line, found := rest[e.stream][0], false
			text, found = strings.CutPrefix(text, withoutSpace(line.text))
			require.True(t, found, "%s: %q lacks %q", r.name, e.text, line.text)
			aligned[i], rest[e.stream] = append(aligned[i], line), rest[e.stream][1:]
		}
	}
	require.Zero(t, left, "%s: lost lines", r.name)
	return aligned
}

// add scores the entries that were made of a recording, and passes each mistake to note.
func (s *score) add(t *testing.T, r *recording, entries []storedText, note func(mistake string, line *recordedLine)) {
	t.Helper()
	type outcome struct {
		first   recordedLine
		entries int
		merged  bool
		shares  bool
		found   bool
	}
	count := func(counter *int, mistake string, line *recordedLine) {
		*counter++
		note(mistake, line)
	}

	var outcomes []*outcome
	byEvent := map[string]*outcome{}
	for i, lines := range r.align(t, entries) {
		isSpareError := logline.DefaultDetector.OfLine([]byte(entries[i].text)).IsError()
		seen := map[*outcome]bool{}
		for _, line := range lines {
			o := byEvent[line.event]
			if o == nil {
				o = &outcome{first: line}
				byEvent[line.event], outcomes = o, append(outcomes, o)
			}
			o.merged = o.merged || line.event != lines[0].event
			if isSpareError && line.isError() && !o.found {
				o.found, isSpareError = true, false
			}
			seen[o] = true
		}
		for o := range seen {
			o.entries++
			o.shares = o.shares || len(seen) > 1
		}
		if isSpareError {
			count(&s.invented, "invented", &lines[0])
		}
	}

	for _, o := range outcomes {
		s.events++
		if o.merged {
			count(&s.merged, "merged", &o.first)
		}
		if o.entries > 1 {
			count(&s.split, "split", &o.first)
		}
		if o.first.isError() {
			s.errors++
		}
		if o.first.isError() && !o.found {
			count(&s.hidden, "hidden", &o.first)
			s.hiddenEvents = append(s.hiddenEvents, r.name+" "+o.first.event)
		}
		if o.first.level == "crash" {
			s.crashes++
		}
		if o.first.level == "crash" && o.found && o.entries == 1 && !o.shares {
			s.wholeCrashes++
		}
	}
}
