package pushtool

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// memoryStore keeps one of equal entries, as the store does.
type memoryStore struct {
	mu      sync.Mutex
	entries map[storedEntry]bool
	// answer is the result of a request. The lines are stored if store is set.
	answer func(streams []wire.PushStream) (store bool, err error)
	notes  bytes.Buffer
}

type storedEntry struct {
	labels string
	time   int64
	line   string
}

func (m *memoryStore) push(_ context.Context, streams []wire.PushStream) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	store := true
	if m.answer != nil {
		store, err = m.answer(streams)
	}
	for _, s := range streams {
		for _, e := range s.Entries {
			if store {
				m.entries[storedEntry{s.Labels, e.Timestamp, string(e.Line)}] = true
			}
		}
	}
	return err
}

func (m *memoryStore) answerWith(answer func([]wire.PushStream) (bool, error)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answer = answer
}

func (m *memoryStore) failWith(status int) {
	err := &client.StatusError{Status: status, Stored: -1}
	m.answerWith(func([]wire.PushStream) (bool, error) { return false, err })
}

// Write takes the notes of the command.
func (m *memoryStore) Write(p []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.notes.Write(p)
}

func (m *memoryStore) lines() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	var lines []string
	for e := range m.entries {
		lines = append(lines, e.line)
	}
	slices.Sort(lines)
	return lines
}

// service runs push -follow against a memoryStore, in a bubble of synctest.
type service struct {
	*testing.T
	*memoryStore
	home string
	logs string
	// pusher is that of the last start.
	pusher *pusher
}

func asService(t *testing.T, test func(s *service)) {
	t.Helper()
	home, logs := t.TempDir(), t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		test(&service{T: t, memoryStore: &memoryStore{entries: map[storedEntry]bool{}}, home: home, logs: logs})
	})
}

// start starts the command. stop ends it and returns its error.
func (s *service) start(args ...string) (stop func() error) {
	flags, set := &pushFlags{}, flag.NewFlagSet("push", flag.ContinueOnError)
	flags.register(set)
	require.NoError(s, set.Parse(append([]string{"-follow", "-timezone=UTC"}, args...)))
	require.NoError(s, flags.check(false))
	env := func(name string) (string, bool) { return map[string]string{"HOME": s.home}[name], true }
	cl, err := client.New(client.DefaultConfig())
	require.NoError(s, err)
	p := newPusher(flags, cl, &cli.IO{Stderr: s.memoryStore, LookupEnv: env})
	ctx, cancel := context.WithCancel(s.Context())
	s.pusher, p.push = p, p.retrying(ctx, s.push)
	ended := make(chan error, 1)
	go func() { ended <- p.ship(ctx, set.Args()) }()
	synctest.Wait()
	return func() error {
		cancel()
		return <-ended
	}
}

// runFor runs the command for a while.
func (s *service) runFor(d time.Duration, args ...string) error {
	stop := s.start(args...)
	time.Sleep(d)
	return stop()
}

func (s *service) write(name, text string) {
	file, err := os.OpenFile(filepath.Join(s.logs, name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(s, err)
	defer file.Close()
	_, err = file.WriteString(text)
	require.NoError(s, err)
}

func TestFollowKeepsEqualLinesApartOverRestarts(t *testing.T) {
	asService(t, func(s *service) {
		for range 3 {
			s.write("a.log", strings.Repeat("2025-03-14 08:15:01 same\n", 2))
			require.ErrorIs(s, s.runFor(5*time.Second, s.logs), context.Canceled)
		}
		require.Len(s, s.lines(), 6)
	})
}

func TestFollowRetries(t *testing.T) {
	asService(t, func(s *service) {
		s.write("a.log", "1\n")
		s.failWith(http.StatusUnauthorized)
		require.ErrorContains(s, s.runFor(5*time.Second, s.logs), "401", "a mistake in the command ends it")

		attempts := 0
		s.answerWith(func([]wire.PushStream) (bool, error) {
			attempts++
			return false, &client.StatusError{Status: []int{429, 500, 503}[attempts%3]}
		})
		stop := s.start(s.logs)
		time.Sleep(time.Hour)
		s.answerWith(nil)
		require.InDelta(s, 540, attempts, 190, "one attempt in 5 to 10 seconds")
		time.Sleep(11 * time.Second)
		require.Equal(s, []string{"1"}, s.lines())

		for i, status := range []int{http.StatusUnauthorized, http.StatusBadRequest, http.StatusRequestEntityTooLarge} {
			s.failWith(status)
			s.write("a.log", fmt.Sprintln(i+2))
			time.Sleep(time.Minute)
			s.answerWith(nil)
			time.Sleep(11 * time.Second)
		}
		s.write("a.log", "5\n")
		time.Sleep(5 * time.Second)
		require.ErrorIs(s, stop(), context.Canceled)
		require.Equal(s, []string{"1", "2", "5"}, s.lines())
		require.Equal(s, 2, strings.Count(s.notes.String(), "the store refused"))
	})
}

func TestPositionsFile(t *testing.T) {
	asService(t, func(s *service) {
		a, b := filepath.Join(s.logs, "a.log"), filepath.Join(s.logs, "b.log")
		s.write("a.log", "a\n")
		s.write("b.log", "b\n")
		stop := s.start(a)
		require.ErrorIs(s, s.runFor(time.Second, a), errPositionsInUse)
		time.Sleep(5 * time.Second)
		require.ErrorIs(s, stop(), context.Canceled)

		_ = s.runFor(5*time.Second, a, b)
		require.Equal(s, []string{"a", "b"}, s.lines(), "a command with one more path inherits the positions")
		s.write("a.log", "not named any more\n")
		_ = s.runFor(5*time.Second, b)
		require.Equal(s, []string{"a", "b"}, s.lines())
		_ = s.runFor(5*time.Second, "-restart", b)
		require.Equal(s, []string{"a", "b", "b"}, s.lines())

		own := filepath.Join(s.logs, "positions")
		s.write("positions", `{"version":3}`)
		require.ErrorContains(s, s.runFor(time.Second, "-positions", own, b), "version 3")
		s.write("positions", "damage")
		_ = s.runFor(5*time.Second, "-positions", own, s.logs)
		require.Equal(s, []string{"a", "a", "b", "b", "b", "not named any more"}, s.lines())
		require.FileExists(s, own+".damaged")

		s.home = a // No directory can be made there.
		_ = s.runFor(5*time.Second, b)
		require.Len(s, s.lines(), 7)
		require.Contains(s, s.notes.String(), "cannot keep positions")
	})
}

// The fixture was saved by a command that was killed before the store had answered its second request.
func TestPositionsOfVersion1(t *testing.T) {
	text, err := os.ReadFile("testdata/positions-v1.json")
	require.NoError(t, err)
	saved, err := parsePositions(text)
	require.NoError(t, err)
	file := positionsFile{path: filepath.Join(t.TempDir(), "positions")}
	require.NoError(t, file.save(saved))
	written, err := os.ReadFile(file.path)
	require.NoError(t, err)
	require.JSONEq(t, string(text), string(written))

	asService(t, func(s *service) {
		const at = "2025-03-14T08:15:01.000000000Z stdout F "
		s.write("a.log", at+"one\n"+at+"two\n"+at+"two\n")
		s.write("positions", strings.ReplaceAll(string(text), `"/tmp/logs`, `"`+s.logs))
		_ = s.runFor(5*time.Second, "-label=app=a", "-positions", filepath.Join(s.logs, "positions"), s.logs)
		require.Equal(s, []string{"two", "two"}, s.lines())
	})
}

func FuzzParsePositions(f *testing.F) {
	for _, path := range []string{"testdata/positions-v1.json", "testdata/positions-v2.jsonl"} {
		text, err := os.ReadFile(path)
		require.NoError(f, err)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if saved, err := parsePositions(text); err == nil {
			for _, p := range saved.Unacknowledged {
				require.NotEmpty(t, p.stream().Entries)
			}
		}
	})
}
