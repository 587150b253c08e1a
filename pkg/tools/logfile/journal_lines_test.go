package logfile

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
)

func TestJournalJoinsTheLinesOfACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := &JournalFollower{updates: make(chan journalUpdate, 256)}
		j.joiner = newJoiner(&Options{MaxText: defaultMaxText})
		j.position.Files = map[string]JournalFilePosition{}
		var number uint64
		write := func(pid, text string) {
			for line := range strings.SplitSeq(text, "\n") {
				number++
				fields := journalEntry{"_PID": pid, "_TRANSPORT": "stdout", "PRIORITY": "6"}
				e := Entry{Time: time.Now().UnixNano(), Text: []byte(line), Metadata: fields.metadata()}
				files := map[string]JournalFilePosition{"a": {Number: number}}
				j.updates <- journalUpdate{entry: &FollowedEntry{Entry: e}, files: files}
			}
		}
		read := func(d time.Duration, verdict Verdict) (got []string) {
			for range d / PollInterval {
				j.Read(func(e FollowedEntry) Verdict {
					got = append(got, logline.DefaultDetector.OfMetadata(e.Metadata)+" "+string(e.Text))
					return verdict
				})
				time.Sleep(PollInterval)
			}
			return got
		}

		node, warning := crashReports["Node.js"], "WARN retrying\n"+javaTrace
		write("7", "INFO up\n"+pythonTrace)
		time.Sleep(restartTime)
		write("7", "started\n"+warning+"\n"+node)
		write("8", "\tanother process")
		require.Equal(t, []string{
			"info INFO up", "error " + pythonTrace, "info started", "warn " + warning, "error " + node,
			"info \tanother process",
		}, read(2*quietTime, Taken))

		// The position stays before a crash until all of it is taken.
		before := number
		write("7", "panic: no user")
		require.Empty(t, read(PollInterval, Taken))
		write("7", "goroutine 1 [running]:")
		require.NotEmpty(t, read(2*quietTime, Later))
		require.Equal(t, before, j.Position().Files["a"].Number)
		require.Equal(t, []string{"error panic: no user\ngoroutine 1 [running]:"}, read(PollInterval, Taken))
		require.Equal(t, number, j.Position().Files["a"].Number)
	})
}

func TestFilesOfTheJournalAreJoined(t *testing.T) {
	for _, form := range []string{
		"__REALTIME_TIMESTAMP=%d\n_PID=%s\nMESSAGE=%s\n\n",
		`{"__REALTIME_TIMESTAMP":"%d","_PID":%q,"MESSAGE":%q}` + "\n",
	} {
		wrap := func(at time.Time, pid, line string) string { return fmt.Sprintf(form, at.UnixMicro(), pid, line) }
		file, want := fileOf(wrap, "7", []string{infoLine, "  step 1", errorLine + "\n" + javaTrace})
		file += wrap(containerStart, "8", endlessFrame)
		require.Equal(t, append(want, endlessFrame), textsOf(t, file, Options{}))
	}
}

func TestAnExportThatIsCutShortFailsAfterItsEntries(t *testing.T) {
	const at = "__REALTIME_TIMESTAMP=1741940101000000\n"
	const export = "__CURSOR=a\n" + at + "MESSAGE=up\n\n" + at + "MESSAGE\n\x40\x00\x00\x00\x00\x00\x00\x00order=7"
	r, err := NewReader(strings.NewReader(export), Options{})
	require.NoError(t, err)
	e, err := r.Next()
	require.NoError(t, err)
	require.Equal(t, "up", string(e.Text))
	_, err = r.Next()
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}
