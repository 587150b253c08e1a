package readings

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The forms of a section. The comment of the package describes them.
const (
	formFile      = "file"
	formContainer = "container"
	formAPI       = "api"
	formOTLP      = "otlp"
)

// recordFile is one file of the record.
type recordFile struct {
	path string
	// text is the content that the file had when it was read.
	text     string
	head     []string
	sections []*section
}

// section has input lines that are stored together, and what the store has made of them.
type section struct {
	form string
	// service is the service_name of the section's entries. No other section has it.
	service string
	input   []string
	entries []*entry
	notes   []string
}

// entry is one stored entry.
type entry struct {
	// time is the timestamp that logstore push has sent, or empty if the input has no times to find.
	time string
	line string
	// readings are the members of the entry in the HTTP API.
	readings []reading
	row      string
	alert    string
}

type reading struct {
	name string
	text string
}

// readRecord returns the heads and the input lines of all files. It ignores the recorded readings.
func readRecord(t *testing.T) []*recordFile {
	paths, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	var files []*recordFile
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		f := &recordFile{path: path, text: string(text)}
		for line := range strings.SplitSeq(f.text, "\n") {
			f.parseLine(t, line)
		}
		require.NotEmpty(t, f.head, "%s does not say where its lines came from", path)
		require.NotEmpty(t, f.sections, "%s has no section", path)
		files = append(files, f)
	}
	return files
}

func (f *recordFile) name() string { return strings.TrimSuffix(filepath.Base(f.path), ".txt") }

func (f *recordFile) parseLine(t *testing.T, line string) {
	switch {
	case strings.HasPrefix(line, "#"):
		f.head = append(f.head, line)
	case strings.HasPrefix(line, "=== "):
		s := &section{form: line[len("=== "):], service: f.name()}
		require.Contains(t, []string{formFile, formContainer, formAPI, formOTLP}, s.form, f.path)
		if len(f.sections) > 0 {
			s.service += fmt.Sprint(".", len(f.sections)+1)
		}
		f.sections = append(f.sections, s)
	case strings.HasPrefix(line, ">"):
		require.NotEmpty(t, f.sections, "%s has input before its first section", f.path)
		s := f.sections[len(f.sections)-1]
		s.input = append(s.input, fromVisible.Replace(strings.TrimPrefix(line[1:], " ")))
	default:
		// Otherwise -update would delete an input line whose mark was forgotten.
		require.True(t, line == "" || strings.HasPrefix(line, "  "), "%s: %q lacks its \"> \"", f.path, line)
	}
}

var fromVisible = strings.NewReplacer("␛", "\x1b", "␠", " ")

// visible replaces the characters of a line that a diff would not show, or that an editor would remove.
func visible(line string) string {
	if rest, ok := strings.CutSuffix(line, " "); ok {
		line = rest + "␠"
	}
	return strings.ReplaceAll(line, "\x1b", "␛")
}

// render returns the content that the file has with the present readings.
func (f *recordFile) render() string {
	var b strings.Builder
	b.WriteString(strings.Join(f.head, "\n") + "\n")
	for _, s := range f.sections {
		b.WriteString("\n=== " + s.form + "\n")
		for i, input := range s.inputByEntry() {
			b.WriteString("\n")
			for _, line := range input {
				b.WriteString(strings.TrimSuffix("> "+visible(line), " ") + "\n")
			}
			s.renderEntry(&b, s.entries[i], input)
		}
		if len(s.notes) > 0 {
			b.WriteString("\n")
			writeReading(&b, "notes", strings.Join(s.notes, "\n"))
		}
	}
	return b.String()
}

func (s *section) renderEntry(b *strings.Builder, e *entry, input []string) {
	writeReading(b, "time", e.time)
	if s.isText() {
		var lines []string
		for _, line := range input {
			lines = append(lines, s.textOf(line))
		}
		if strings.TrimSpace(strings.Join(lines, "\n")) != strings.TrimSpace(e.line) {
			writeReading(b, "line", e.line)
		}
	}
	for _, r := range e.readings {
		writeReading(b, r.name, r.text)
	}
	// Most rows and alerts repeat the line. Written out, they would hide the few that add or omit something.
	abbreviate := func(text string) string {
		if e.line == "" {
			return text
		}
		return strings.Replace(text, e.line, "<line>", 1)
	}
	writeReading(b, "row", abbreviate(e.row))
	writeReading(b, "alert", abbreviate(e.alert))
}

// writeReading writes a reading unless it is empty. Its further lines stand below its first line.
func writeReading(b *strings.Builder, name, text string) {
	if text == "" {
		return
	}
	name += ":"
	for line := range strings.SplitSeq(text, "\n") {
		b.WriteString(strings.TrimRight(fmt.Sprintf("    %-11s %s", name, visible(line)), " ") + "\n")
		name = ""
	}
}

// isText reports whether the input is the text of a file, in which logstore push finds the entries and their times.
func (s *section) isText() bool { return s.form == formFile || s.form == formContainer }

var runtimePrefix = regexp.MustCompile(`^\S+ std(out|err) F ?`)

// journalEntry has the fields of a line of journalctl -o json that decide where readings are printed.
type journalEntry struct {
	Time    string `json:"__REALTIME_TIMESTAMP"`
	Message string `json:"MESSAGE"`
	Partial string `json:"CONTAINER_PARTIAL_MESSAGE"`
}

func journalEntryOf(line string) (e journalEntry, ok bool) {
	err := json.Unmarshal([]byte(line), &e)
	return e, err == nil && e.Time != ""
}

// textOf returns an input line without the prefix of a container runtime, and without the fields of the journal.
func (s *section) textOf(line string) string {
	if s.form == formContainer {
		return runtimePrefix.ReplaceAllString(line, "")
	}
	if e, ok := journalEntryOf(line); ok {
		return e.Message
	}
	return line
}

// inputByEntry divides the input lines among the entries. It only decides where the readings are printed: if it gives
// an entry the wrong lines, the entry's reading "line" shows the stored ones.
func (s *section) inputByEntry() [][]string {
	starts := make([]int, len(s.entries), len(s.entries)+1)
	next := 0
	for i, e := range s.entries {
		starts[i] = next
		if !s.isText() {
			for next < len(s.input) && isResource(s.input[next]) {
				next++
			}
			next = min(next+1, len(s.input))
			continue
		}
		lines := strings.Split(strings.TrimSpace(e.line), "\n")
		isFirst := func(line string) bool {
			if part, ok := journalEntryOf(line); ok && part.Partial != "" {
				return strings.HasPrefix(e.line, part.Message)
			}
			return strings.TrimSpace(s.textOf(line)) == strings.TrimSpace(lines[0])
		}
		next += max(0, slices.IndexFunc(s.input[next:], isFirst))
		if i > 0 {
			starts[i] = next
		}
		next = min(next+len(lines), len(s.input))
	}
	starts = append(starts, len(s.input))
	parts := make([][]string, len(s.entries))
	for i := range parts {
		parts[i] = s.input[starts[i]:starts[i+1]]
	}
	return parts
}
