package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// containerRecord is a line of a container, or a part of a line if its text lacks the line feed.
type containerRecord struct {
	stream string
	text   string
}

// containerOutput has a stack trace on each stream, with lines of the other stream within it. No two lines are equal.
// The recorded positions have offsets and checksums of this output, so a change needs new recordings.
var containerOutput = []containerRecord{
	{"stdout", "2025-03-14 08:15:00 INFO started\n"},
	{"stderr", "2025-03-14 08:15:00 WARNING no cache\n"},
	{"stderr", "Traceback (most recent call last):\n"},
	{"stdout", "2025-03-14 08:15:00 INFO request 1\n"},
	{"stderr", "  File \"shop.py\", line 7, in pay\n"},
	{"stdout", "2025-03-14 08:15:00 INFO request 2\n"},
	{"stderr", "    charge(order)\n"},
	{"stderr", "ValueError: no card\n"},
	{"stdout", "2025-03-14 08:15:00 ERROR request 3 failed\n"},
	{"stdout", "java.lang.IllegalStateException: closed\n"},
	{"stderr", "2025-03-14 08:15:00 WARNING slow disk\n"},
	{"stdout", "\tat shop.Pool.take(Pool.java:41)\n"},
	{"stderr", "2025-03-14 08:15:00 WARNING a line in "},
	{"stdout", "\tat shop.Cart.load(Cart.java:12)\n"},
	{"stderr", "two parts\n"},
	{"stdout", "\tat shop.Main.main(Main.java:5)\n"},
	{"stderr", "2025-03-14 08:15:00 WARNING end of stderr\n"},
	{"stdout", "2025-03-14 08:15:00 INFO end of stdout\n"},
}

// containerFormats wrap a record as the runtimes do.
var containerFormats = map[string]func(at string, r containerRecord) string{
	"docker": func(at string, r containerRecord) string {
		return fmt.Sprintf(`{"log":%q,"stream":%q,"time":%q}`+"\n", r.text, r.stream, at)
	},
	"kubelet": func(at string, r containerRecord) string {
		if strings.HasSuffix(r.text, "\n") {
			return at + " " + r.stream + " F " + r.text
		}
		return at + " " + r.stream + " P " + r.text + "\n"
	},
	compose: func(_ string, r containerRecord) string { return r.stream + "-1  | " + r.text },
}

// compose is the saved output of docker compose logs, with a service for each stream. It has only whole lines.
const compose = "compose"

// withoutServices removes the prefixes of that output, which a follower sends along.
var withoutServices = strings.NewReplacer("stdout-1  | ", "", "stderr-1  | ", "")

// formatsOf returns the formats in which a release has a position for each stream.
func formatsOf(r *release) []string {
	formats := []string{"docker", "kubelet"}
	if slices.Index(releases, r) >= slices.Index(releases, &release545bb4e0) {
		formats = append(formats, compose)
	}
	return formats
}

// interruption is a moment at which the follower of a release has ended.
type interruption struct {
	name string
	// written is the number of records that the file had.
	written int
	// inFlight is a text of the request during which the follower was killed. If it is empty, the follower was stopped
	// after it had sent all whole lines.
	inFlight string
}

var interruptions = []interruption{
	{name: "stopped inside a trace", written: 6},
	{name: "stopped after a trace", written: 8},
	{name: "stopped inside a line", written: 14},
	{name: "killed in the trace of stderr", written: 16, inFlight: "shop.py"},
	{name: "killed between interleaved lines", written: 16, inFlight: "request 1"},
	{name: "killed in the trace of stdout", written: 16, inFlight: "Pool.java"},
}

// followerState is what an interrupted follower has left.
type followerState struct {
	// Positions is its file of positions, with recordedDir for the directory of the log.
	Positions string `json:"positions"`
	// Acknowledged has the lines of the requests that succeeded.
	Acknowledged []string `json:"acknowledged"`
}

const (
	followersFile = "followers.json"
	recordedDir   = "/srv/logs"
)

// TestReleasedPositions resumes the positions that releases have left for a container's file. Together, the release and
// this version must send each line once, however each of them joins lines into entries.
func TestReleasedPositions(t *testing.T) {
	t.Parallel()
	for _, r := range releases[slices.Index(releases, &release040bda7a):] {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			if *update {
				recordFollowers(t, r)
			}
			var states map[string]followerState
			require.NoError(t, json.Unmarshal([]byte(r.read(t, followersFile)), &states))
			require.Len(t, states, len(formatsOf(r))*len(interruptions))
			for name, state := range states {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					format, _, _ := strings.Cut(name, ",")
					sent := slices.Concat(state.Acknowledged, resumeContainer(t, format, state.Positions))
					require.ElementsMatch(t, wholeLines(containerOutput), sent)
				})
			}
		})
	}
}

// resumeContainer follows the whole output from recorded positions, and returns the lines that are sent.
func resumeContainer(t *testing.T, format, positions string) []string {
	log := writeContainerLog(t, format, containerOutput)
	dir := filepath.Dir(log)
	info, err := os.Stat(log)
	require.NoError(t, err)
	stat, ok := info.Sys().(*syscall.Stat_t)
	require.True(t, ok)
	// An upgrade finds the same file. With the recorded inode, the follower would take the file for a copy.
	id := fmt.Sprintf(`"device":%d,"inode":%d`, stat.Dev, stat.Ino)
	positions = regexp.MustCompile(`"device":\d+,"inode":\d+`).ReplaceAllString(positions, id)
	harness.WriteFile(t, dir, "positions.json", strings.ReplaceAll(positions, recordedDir, dir))

	receiver := &lineReceiver{t: t}
	follower := receiver.follow(log)
	receiver.await(wholeLines(containerOutput[len(containerOutput)-2:]))
	require.NoError(t, follower.Stop(), follower.Log())
	return receiver.acknowledged()
}

func recordFollowers(t *testing.T, r *release) {
	require.Contains(t, harness.Output(t, "-version"), "version "+r.commit, "LOGSTORE_BIN is not this release")
	states := map[string]followerState{}
	for _, format := range formatsOf(r) {
		for _, i := range interruptions {
			states[format+", "+i.name] = i.play(t, format)
		}
	}
	text, err := json.MarshalIndent(states, "", "  ")
	require.NoError(t, err)
	r.recorded(t, followersFile, string(text)+"\n")
}

// play runs a new follower up to the interruption.
func (i interruption) play(t *testing.T, format string) followerState {
	written := containerOutput[:i.written]
	log := writeContainerLog(t, format, written)
	receiver := &lineReceiver{t: t, refuses: i.inFlight}
	follower := receiver.follow(log, "-batch-lines=1")
	if i.inFlight == "" {
		receiver.await(wholeLines(written))
		require.NoError(t, follower.Stop(), follower.Log())
	} else {
		harness.Eventually(t, time.Minute, "the request is refused", func() bool {
			return strings.Contains(follower.Log(), "trying again")
		})
		follower.Kill()
	}

	dir := filepath.Dir(log)
	positions, err := os.ReadFile(filepath.Join(dir, "positions.json"))
	require.NoError(t, err)
	return followerState{
		Positions:    strings.ReplaceAll(string(positions), dir, recordedDir),
		Acknowledged: receiver.acknowledged(),
	}
}

// writeContainerLog writes records into a file in a new directory, and returns the path of the file.
func writeContainerLog(t *testing.T, format string, records []containerRecord) string {
	if format == compose {
		records = joinParts(records)
	}
	var text strings.Builder
	for n, r := range records {
		text.WriteString(containerFormats[format](fmt.Sprintf("2025-03-14T08:15:00.%09dZ", (n+1)*20_001), r))
	}
	dir, err := filepath.EvalSymlinks(t.TempDir()) // Positions also note where links lead.
	require.NoError(t, err)
	return harness.WriteFile(t, dir, "0.log", text.String())
}

// wholeLines returns the lines whose last parts are among the records.
func wholeLines(records []containerRecord) (whole []string) {
	for _, r := range joinParts(records) {
		whole = append(whole, strings.TrimSuffix(r.text, "\n"))
	}
	return whole
}

// joinParts returns one record for each whole line.
func joinParts(records []containerRecord) (whole []containerRecord) {
	begun := map[string]string{}
	for _, r := range records {
		begun[r.stream] += r.text
		if strings.HasSuffix(r.text, "\n") {
			whole = append(whole, containerRecord{r.stream, begun[r.stream]})
			delete(begun, r.stream)
		}
	}
	return whole
}

// lineReceiver collects the lines of pushed entries. Unlike a store, it does not hide an entry that is sent twice.
type lineReceiver struct {
	t *testing.T
	// refuses is a text for which a request gets status 503, or empty.
	refuses string

	mu    sync.Mutex
	lines []string
}

// follow starts a follower that pushes a file to the receiver, and has its positions beside the file.
func (l *lineReceiver) follow(log string, flags ...string) *harness.Process {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /loki/api/v1/push", l.push)
	server := httptest.NewServer(routes)
	l.t.Cleanup(server.Close)

	args := []string{
		"push", "-follow", "-addr=" + server.URL, "-compression=none", "-batch-wait=50ms", "-label=app=shop",
		"-positions=positions.json",
	}
	follower := harness.NewBareProcess(l.t, filepath.Dir(log), slices.Concat(args, flags, []string{log})...)
	follower.Launch()
	return follower
}

func (l *lineReceiver) push(w http.ResponseWriter, req *http.Request) {
	var body struct {
		Streams []struct{ Values [][]any }
	}
	assert.NoError(l.t, json.NewDecoder(req.Body).Decode(&body))
	var pushed []string
	for _, stream := range body.Streams {
		for _, entry := range stream.Values {
			pushed = append(pushed, harness.LinesOf(withoutServices.Replace(fmt.Sprint(entry[1])))...)
		}
	}
	if l.refuses != "" && strings.Contains(strings.Join(pushed, "\n"), l.refuses) {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, pushed...)
	w.WriteHeader(http.StatusNoContent)
}

func (l *lineReceiver) acknowledged() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}

func (l *lineReceiver) await(want []string) {
	l.t.Helper()
	harness.Eventually(l.t, time.Minute, fmt.Sprintf("the follower has sent %q", want), func() bool {
		return len(missing(want, l.acknowledged())) == 0
	})
}
