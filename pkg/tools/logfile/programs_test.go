package logfile

import (
	"encoding/json"
	"flag"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
)

var (
	otherBinary  = flag.String("binary", "", "TestPrograms also scores the command push of this binary")
	showMistakes = flag.Bool("mistakes", false, "TestPrograms lists each mistake")
)

type wrapper = func(at time.Time, stream, line string) string

func asCompose(_ time.Time, _, line string) string { return "shop-1  | " + line + "\n" }

func asKubectl(at time.Time, _, line string) string {
	return at.UTC().Format("2006-01-02T15:04:05.000000000-07:00 ") + line + "\n"
}

// replay makes entries of a recording.
type replay func(t *testing.T, r *recording) []storedText

// eachLine is the baseline.
func eachLine(_ *testing.T, r *recording) (entries []storedText) {
	for _, line := range r.lines {
		entries = append(entries, storedText{line.stream, line.text})
	}
	return entries
}

// eachEvent is the best that joining can do. Its mistakes are those of the detection of levels.
func eachEvent(_ *testing.T, r *recording) (entries []storedText) {
	event, entry := map[string]string{}, map[string]int{}
	for _, line := range r.lines {
		if event[line.stream] == line.event {
			entries[entry[line.stream]].text += "\n" + line.text
		} else if withoutSpace(line.text) != "" {
			event[line.stream], entry[line.stream] = line.event, len(entries)
			entries = append(entries, storedText{line.stream, line.text})
		}
	}
	return entries
}

func byReader(wrap wrapper) replay {
	return func(t *testing.T, r *recording) (entries []storedText) {
		reader, err := NewReader(strings.NewReader(r.file(wrap)), Options{Zone: time.UTC, Latest: r.lines[0].at})
		require.NoError(t, err)
		e, err := reader.Next()
		for ; err == nil; e, err = reader.Next() {
			entries = append(entries, storedTextOf(&e))
		}
		require.ErrorIs(t, err, io.EOF)
		return entries
	}
}

// byFollower writes the lines at their recorded pace, while a Follower reads them.
func byFollower(wrap wrapper) replay {
	return func(t *testing.T, r *recording) (entries []storedText) {
		onSite(t, func(s *site) {
			begin := time.Now()
			for _, line := range r.lines {
				s.run(line.at.Sub(r.lines[0].at) - time.Since(begin))
				s.write("0.log", wrap(line.at, line.stream, line.text))
			}
			s.run(5 * time.Second)
			for i := range s.entries {
				entries = append(entries, storedTextOf(&s.entries[i].Entry))
			}
		}, ".")
		return entries
	}
}

func byOtherBinary(wrap wrapper) replay {
	return func(t *testing.T, r *recording) (entries []storedText) {
		store := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
			var body struct{ Streams []struct{ Values [][3]any } }
			assert.NoError(t, json.NewDecoder(request.Body).Decode(&body))
			for _, value := range body.Streams[0].Values {
				metadata, _ := value[2].(map[string]any)
				stream, _ := metadata["stream"].(string)
				text, _ := value[1].(string)
				entries = append(entries, storedText{stream, text})
			}
		}))
		defer store.Close()
		path := filepath.Join(t.TempDir(), "a.log")
		require.NoError(t, os.WriteFile(path, []byte(r.file(wrap)), 0o600))
		out, err := exec.Command(*otherBinary, "push", "-addr", store.URL, "-compression=none", path).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return entries
	}
}

func scoreOf(t *testing.T, name string, recordings []recording, entriesOf replay) (s score) {
	t.Helper()
	for _, r := range recordings {
		s.add(t, &r, entriesOf(t, &r), func(mistake string, line *recordedLine) {
			if *showMistakes {
				t.Logf("%s: %s: %s, event %s, %s: %.100s", name, mistake, r.name, line.event, line.level, line.text)
			}
		})
	}
	t.Logf("%-28s of %d events %3d merged, %3d split; of %d errors %2d hidden, %3d invented; of %d crashes %d whole",
		name, s.events, s.merged, s.split, s.errors, s.hidden, s.invented, s.crashes, s.wholeCrashes)
	return s
}

// The bounds are the figures of bench/joining.md.
func TestPrograms(t *testing.T) {
	bounds := map[string]map[string]score{
		"tuning": {
			"plain":     {merged: 530, split: 10, hidden: 15, invented: 9},
			"container": {merged: 73, split: 78, hidden: 3, invented: 5},
			"kubectl":   {merged: 87, split: 77, hidden: 3, invented: 5},
			"Compose":   {merged: 99, split: 82, hidden: 3, invented: 7},
		},
		"servers": {
			"plain":     {merged: 36, split: 1, hidden: 1, invented: 5},
			"container": {split: 10, hidden: 1, invented: 9},
			"kubectl":   {split: 10, hidden: 1, invented: 12},
			"Compose":   {merged: 1, split: 14, hidden: 1, invented: 17},
		},
		"held-out": {
			"plain":     {merged: 276, split: 6, hidden: 5, invented: 7},
			"container": {split: 36, hidden: 3, invented: 1},
			"Compose":   {merged: 1, split: 41, hidden: 3, invented: 5},
		},
	}
	formats := []struct {
		name  string
		bound string
		wrap  wrapper
	}{
		{"plain", "plain", wrappers["plain"]},
		{"kubelet", "container", wrappers["kubelet"]},
		{"Docker", "container", wrappers["Docker"]},
		{"kubectl", "container", asKubectl},
		{"Compose", "Compose", asCompose},
	}

	crashes, wholeCrashes := map[string]int{}, map[string]int{}
	for _, set := range []string{"tuning", "servers", "held-out"} {
		recordings := loadRecordings(t, set)
		baseline := scoreOf(t, set+", each line", recordings, eachLine)
		scoreOf(t, set+", each event", recordings, eachEvent)
		for _, format := range formats {
			check := func(name string, entriesOf replay) {
				got := scoreOf(t, set+", "+name, recordings, entriesOf)
				bound, hasOwnBound := bounds[set][format.name]
				if !hasOwnBound {
					bound = bounds[set][format.bound]
				}
				assert.LessOrEqual(t, got.merged, bound.merged, "events merged")
				assert.LessOrEqual(t, got.split, bound.split, "events split")
				assert.LessOrEqual(t, got.hidden, bound.hidden, "errors hidden")
				assert.LessOrEqual(t, got.invented, bound.invented, "errors invented")
				if format.bound == "container" {
					assert.Subset(t, baseline.hiddenEvents, got.hiddenEvents, "joining has hidden an error")
					crashes[name] += got.crashes
					wholeCrashes[name] += got.wholeCrashes
				}
			}
			check(format.name, byReader(format.wrap))
			if !testing.Short() {
				check(format.name+", followed", byFollower(format.wrap))
			}
			if *otherBinary != "" {
				scoreOf(t, set+", "+format.name+", -binary", recordings, byOtherBinary(format.wrap))
			}
		}
	}
	for name := range crashes {
		assert.GreaterOrEqual(t, 100*wholeCrashes[name], 95*crashes[name], "%s: whole crashes", name)
	}
}

// Threads and processes interrupt each other's reports at any line, and a crash cuts lines short.
func TestScrambledRecordingsKeepEachLine(t *testing.T) {
	var lines []recordedLine
	for _, r := range loadRecordings(t, "*") {
		lines = append(lines, r.lines...)
	}
	random := rand.New(rand.NewPCG(testseed.Of(t), 0))
	for range testshort.Rounds(20) {
		r, at, next := recording{name: "scrambled"}, containerStart, 0
		for range 2000 {
			if next++; next == len(lines) || random.IntN(4) == 0 {
				next = random.IntN(len(lines))
			}
			line := lines[next]
			if random.IntN(10) == 0 {
				line.text = strings.ToValidUTF8(line.text[:random.IntN(len(line.text)+1)], "")
			}
			at = at.Add(time.Microsecond << random.IntN(1+random.IntN(21)))
			line.at = at
			r.lines = append(r.lines, line)
		}
		for _, wrap := range []wrapper{wrappers["kubelet"], asCompose, asKubectl} {
			r.align(t, byReader(wrap)(t, &r))
		}
	}
}

func BenchmarkPrograms(b *testing.B) {
	formats := maps.Clone(wrappers)
	formats["kubectl"], formats["Compose"] = asKubectl, asCompose
	for _, name := range slices.Sorted(maps.Keys(formats)) {
		var file strings.Builder
		for _, r := range loadRecordings(b, "*") {
			file.WriteString(strings.Repeat(r.file(formats[name]), 50))
		}
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(file.Len()))
			for b.Loop() {
				r, err := NewReader(strings.NewReader(file.String()), Options{})
				for err == nil {
					_, err = r.Next()
				}
				require.ErrorIs(b, err, io.EOF)
			}
		})
	}
}
