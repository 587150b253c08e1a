package logfile

import (
	"encoding/binary"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// step is a text that is written after a pause.
type step struct {
	after time.Duration
	text  string
}

// written returns the entries of a text that is written step by step, and when each was returned, relative to the first
// step.
func written(t *testing.T, opts Options, steps ...step) (texts []string, at []time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		begin := time.Now()
		go func() {
			for _, s := range steps {
				time.Sleep(s.after)
				_, _ = io.WriteString(out, s.text)
			}
			_ = out.Close()
		}()
		opts.Grows, opts.Zone = true, time.UTC
		r, err := NewReader(in, opts)
		require.NoError(t, err)
		for {
			e, err := r.Next()
			if errors.Is(err, io.EOF) {
				return
			}
			require.NoError(t, err)
			texts, at = append(texts, time.Unix(0, e.Time).UTC().Format("2006-01-02 ")+string(e.Text)), append(at, time.Since(begin))
		}
	})
	return texts, at
}

func TestGrowingText(t *testing.T) {
	texts, at := written(t, Options{}, step{0, "2025-03-14 08:15:01 a\n"}, step{500 * time.Millisecond, "\tat x\n2025-03-14 08:15:02 b\n"},
		step{5 * time.Second, "2025-03-14 08:15:07 c"}, step{5 * time.Second, "c\n"})
	require.Equal(t, []string{"2025-03-14 2025-03-14 08:15:01 a\n\tat x", "2025-03-14 2025-03-14 08:15:02 b", "2025-03-14 2025-03-14 08:15:07 cc"}, texts)
	require.Less(t, at[1], 3*time.Second, "an entry does not wait for the next one")

	texts, at = written(t, Options{Raw: true}, step{0, "a"}, step{time.Second, "\n\n"}, step{time.Minute, "b\n"})
	require.Equal(t, []string{"1970-01-01 a", "1970-01-01 ", "1970-01-01 b"}, texts)
	require.Equal(t, []time.Duration{time.Second, time.Second, time.Minute + time.Second}, at)
}

// Programs may write an entry in several writes of any size.
func TestGrowingTextInSeveralWrites(t *testing.T) {
	const pause = 1500 * time.Millisecond
	texts, _ := written(t, Options{}, step{0, "{\n \"time\": \"2025-03-14T08:15:01Z\"\n}\n{\n"}, step{pause, "\"time\":"}, step{pause, "\"2025-03-15T08:15:01Z\"}"})
	require.Equal(t, []string{`2025-03-14 {"time":"2025-03-14T08:15:01Z"}`, `2025-03-15 {"time":"2025-03-15T08:15:01Z"}`}, texts)

	length := string(binary.LittleEndian.AppendUint64(nil, 3))
	texts, _ = written(t, Options{}, step{0, "__REALTIME_TIMESTAMP=1741940101000000\n"}, step{pause, "MESSAGE\n" + length[:4]}, step{pause, length[4:] + "a"}, step{pause, "\nb\n\n"})
	require.Equal(t, []string{"2025-03-14 a\nb"}, texts)
}

// Lines that are followed across the end of a year get the new year.
func TestGrowingTextOverNewYear(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		go func() { _, _ = io.WriteString(out, "Jan  1 00:00:01 x: a\n") }()
		r, err := NewReader(in, Options{Grows: true, Zone: time.UTC})
		require.NoError(t, err)
		for _, want := range []int{2000, 2001} { // the clock of a synctest bubble starts in 2000
			e, err := r.Next()
			require.NoError(t, err)
			require.Equal(t, want, time.Unix(0, e.Time).UTC().Year())
			time.Sleep(366 * 24 * time.Hour)
			go func() { _, _ = io.WriteString(out, "Jan  2 00:00:01 x: b\n"); _ = out.Close() }()
		}
	})
}
