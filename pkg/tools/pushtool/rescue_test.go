package pushtool

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// numberedLines returns lines of the kubelet, and their texts.
func numberedLines(from, to int) (file string, texts []string) {
	var b strings.Builder
	for i := from; i < to; i++ {
		texts = append(texts, fmt.Sprintf("line %06d %s", i, strings.Repeat(".", 200)))
		fmt.Fprintf(&b, "1999-12-31T23:00:00.%09dZ stdout F %s\n", i+1, texts[i-from])
	}
	return b.String(), texts
}

func TestAStopDuringAnOutageKeepsTheLinesOfDeletedFiles(t *testing.T) {
	asService(t, func(s *service) {
		positions := filepath.Join(s.logs, "positions")
		args := []string{"-batch-lines=100", "-positions", positions, s.logs}
		copies := func() []string {
			paths, err := filepath.Glob(positions + ".tmp-unread-*")
			require.NoError(s, err)
			return paths
		}
		sent, want := numberedLines(0, 3000)
		s.write("a.log", sent)
		stop := s.start(args...)
		time.Sleep(5 * time.Second)

		s.failWith(http.StatusServiceUnavailable)
		unread, more := numberedLines(3000, 4000)
		s.write("a.log", unread)
		s.write("b.log", "never read\nwithout an end")
		want = slices.Concat(want, more, []string{"never read", "without an end"})
		time.Sleep(5 * time.Second)
		require.Greater(s, testutil.ToFloat64(s.pusher.metrics.unread), 200e3)
		require.NoError(s, os.Remove(filepath.Join(s.logs, "a.log")))
		require.NoError(s, os.Remove(filepath.Join(s.logs, "b.log")))
		_ = stop()

		_ = s.runFor(time.Minute, args...)
		require.NotEmpty(s, copies(), "the store has not acknowledged them")
		for _, path := range copies() {
			info, err := os.Stat(path)
			require.NoError(s, err)
			require.EqualValues(s, 0o600, info.Mode().Perm())
			text, err := os.ReadFile(path)
			require.NoError(s, err)
			require.NotContains(s, string(text), "line 002500")
		}

		s.answerWith(nil)
		_ = s.runFor(time.Minute, args...)
		require.Equal(s, want, s.lines())
		require.Empty(s, copies())
		require.NotContains(s, s.notes.String(), "lost")
		require.Zero(s, testutil.ToFloat64(s.pusher.metrics.unread))
		require.Zero(s, testutil.ToFloat64(s.pusher.metrics.lost))
		require.Positive(s, testutil.ToFloat64(s.pusher.metrics.lastSuccess))
	})
}

func TestLinesWithoutRoomOrCopyCountAsLost(t *testing.T) {
	asService(t, func(s *service) {
		positions := filepath.Join(s.home, "state", "positions")
		args := []string{"-batch-lines=1", "-positions", positions, s.logs}
		s.failWith(http.StatusServiceUnavailable)
		s.write("a.log", "one\ntwo\n")
		stop := s.start(args...)
		time.Sleep(5 * time.Second)
		require.NoError(s, os.Remove(filepath.Join(s.logs, "a.log")))
		state := filepath.Dir(positions)
		require.NoError(s, os.Rename(state, state+".away"), "no copy can be made")
		_ = stop()
		require.NoError(s, errors.Join(os.RemoveAll(state), os.Rename(state+".away", state)))
		require.Contains(s, s.notes.String(), "a.log was deleted, and 4 unread bytes are lost")

		s.answerWith(nil)
		_ = s.runFor(time.Minute, args...)
		require.InDelta(s, 4, testutil.ToFloat64(s.pusher.metrics.lost), 0)
	})
}

// TestPositionsWithACopy resumes in the copy of a file that no longer exists.
func TestPositionsWithACopy(t *testing.T) {
	text, err := os.ReadFile("testdata/positions-copy.json")
	require.NoError(t, err)
	asService(t, func(s *service) {
		s.write("positions.tmp-unread-1", "one\ntwo\n")
		s.write("positions", strings.ReplaceAll(string(text), `"/srv/logs`, `"`+s.logs))
		_ = s.runFor(time.Minute, "-positions", filepath.Join(s.logs, "positions"), s.logs)
		require.Equal(s, []string{"two"}, s.lines())
		require.NoFileExists(s, filepath.Join(s.logs, "positions.tmp-unread-1"))
	})
}

func TestAContainersLongLineIsCutBetweenCharacters(t *testing.T) {
	for _, c := range []struct{ size, limit, parts int }{
		{250_000, 256 << 10, 1},
		{300_000, 1 << 20, 2}, // The store might truncate it.
		{100_000, 64 << 10, 2},
		{5 << 20, 256 << 10, 23},
	} {
		asService(t, func(s *service) {
			line := "x" + strings.Repeat("é", c.size/2)
			var file strings.Builder
			for part := range slices.Chunk([]byte(line), 16<<10) {
				fmt.Fprintf(&file, "1999-12-31T23:00:00.000000001Z stdout P %s\n", part)
			}
			s.write("a.log", file.String()+"1999-12-31T23:00:00.000000001Z stdout F \n")
			s.limitSize(c.limit, true)
			_ = s.runFor(time.Minute, s.logs)
			require.Len(s, s.linesByTime(), c.parts, c)
			require.Equal(s, len(line), strings.Count(strings.Join(s.lines(), "|"), "é")*2+1, c)
		})
	}
}

func TestALineThatAMaskLengthensIsSentInParts(t *testing.T) {
	for _, size := range []int{256<<10 - 2, 300_000} {
		asService(t, func(s *service) {
			line := strings.Repeat("x", size)
			s.write("a.log", "1999-12-31T23:00:00.000000001Z stdout F "+line+"\n")
			s.answerWith(func(streams []wire.PushStream) (bool, error) {
				const added = 5
				isTooLong := func(e wire.PushEntry) bool { return len(e.Line)+added > 256<<10 }
				if slices.ContainsFunc(streams[0].Entries, isTooLong) {
					const message = "max entry size '262144' bytes exceeded"
					return false, &client.StatusError{Status: http.StatusBadRequest, Message: message}
				}
				return true, nil
			})
			_ = s.runFor(time.Minute, s.logs)
			require.Len(s, strings.Join(s.lines(), ""), size)
		})
	}
}
