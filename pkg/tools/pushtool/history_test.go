package pushtool

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// history draws writes, rotations, kills and outages.
type history struct {
	*service
	rnd       *rand.Rand
	args      []string
	positions string
	// stop is nil while the command is dead.
	stop func() error
	// rests has the part of each log's last entry that is not written yet, and rotations the number of its old files.
	rests     map[string]string
	rotations map[string]int
	want      []string
	steps     []string
}

// TestFollowStoresEachLineOnce runs random histories. The logs have lines with and without times, and equal lines.
func TestFollowStoresEachLineOnce(t *testing.T) {
	seed := testseed.Of(t)
	for round := range uint64(testshort.Rounds(8)) {
		asService(t, func(s *service) {
			h := &history{service: s, rnd: rand.New(rand.NewPCG(seed, round))}
			h.rests, h.rotations = map[string]string{}, map[string]int{}
			h.positions = filepath.Join(s.home, "positions")
			path := []string{s.logs, filepath.Join(s.logs, "*.log")}[round%2]
			h.args = []string{"-positions", h.positions, fmt.Sprint("-batch-lines=", 3+h.rnd.IntN(60)), path}
			h.stop = h.start(h.args...)
			for range 120 {
				h.step()
				time.Sleep(time.Duration(h.rnd.IntN(3)*h.rnd.IntN(1000)) * time.Millisecond)
				synctest.Wait()
			}
			for log := range h.rests {
				h.finishEntry(log)
			}
			h.answerWith(nil)
			if h.stop == nil {
				h.stop = h.start(h.args...)
			}
			time.Sleep(time.Minute)
			_ = h.stop()
			slices.Sort(h.want)
			require.Equal(s, h.want, h.lines(), "round %d:\n%s\n%s", round, strings.Join(h.steps, "\n"), &h.notes)
		})
	}
}

func (h *history) note(words ...any) {
	h.steps = append(h.steps, time.Now().Format("04:05.000 ")+strings.TrimSpace(fmt.Sprintln(words...)))
}

func (h *history) step() {
	log := []string{"timed.log", "untimed.log", "cri.log"}[h.rnd.IntN(3)]
	switch n := h.rnd.IntN(21); {
	case n < 9:
		h.writeEntries(log)
	case n < 13:
		h.rotate(log)
	case n < 17 && h.stop == nil:
		h.note("start")
		h.stop = h.start(h.args...)
	case n < 15:
		h.kill()
	case n == 17:
		// The store takes the lines or not, and the command does not learn which.
		stores := h.rnd.IntN(2) == 0
		h.note("outage", stores)
		h.answerWith(func([]wire.PushStream) (bool, error) {
			return stores, &client.StatusError{Status: http.StatusBadGateway}
		})
	case n == 20:
		h.note("the store refuses", log)
		h.answerWith(limitStreams(log))
	case n > 17:
		h.note("the store is back")
		h.answerWith(nil)
	}
}

// kill ends the command so that neither the store nor the positions file learns of it.
func (h *history) kill() {
	h.note("kill")
	saved, err := os.ReadFile(h.positions)
	require.NoError(h, err)
	answer := h.answer
	h.failWith(http.StatusBadGateway)
	_ = h.stop()
	h.stop = nil
	h.answerWith(answer)
	require.NoError(h, os.WriteFile(h.positions, saved, 0o600))
	time.Sleep(time.Millisecond) // Two processes do not read in the same nanosecond.
}

func (h *history) finishEntry(log string) {
	if rest := h.rests[log]; rest != "" {
		h.write(log, rest)
	}
	h.rests[log] = ""
}

func (h *history) writeEntries(log string) {
	var text, last string
	// All files of a log begin with the same line. The second line makes each file differ from the others.
	for i := range 2 + h.rnd.IntN(20) {
		line := "same"
		if i == 1 || i > 1 && h.rnd.IntN(2) == 0 {
			line = fmt.Sprint("line ", len(h.want), strings.Repeat(".", h.rnd.IntN(200)))
		}
		at := time.Now().Truncate(time.Minute).UTC()
		switch log {
		case "timed.log":
			line = at.Format(time.DateTime) + " " + line
			if i > 1 && h.rnd.IntN(4) == 0 {
				text, h.want = text+line+"\n\tat main\n", append(h.want, line+"\n\tat main")
			}
			last = line + "\n"
		case "cri.log":
			head := at.Format("2006-01-02T15:04:05.000000000Z")
			last = head + " stdout F " + line + "\n"
			if i > 1 && h.rnd.IntN(3) == 0 {
				last = head + " stdout P part of \n" + head + " stderr F between\n" + last
				line, h.want = "part of "+line, append(h.want, "between")
			}
		default:
			last = line + "\n"
		}
		text, h.want = text+last, append(h.want, line)
	}
	end := len(text) - h.rnd.IntN(2)*h.rnd.IntN(len(last))
	h.note("write", log, end, "of", len(text))
	h.write(log, h.rests[log]+text[:end])
	h.rests[log] = text[end:]
}

// rotate does what logrotate does, with pauses between its steps.
func (h *history) rotate(log string) {
	path := filepath.Join(h.logs, log)
	h.finishEntry(log)
	text, _ := os.ReadFile(path) // There is nothing to rotate then.
	if len(text) == 0 {
		return
	}
	pause := func() { time.Sleep(time.Duration(h.rnd.IntN(2)*h.rnd.IntN(2500)) * time.Millisecond); synctest.Wait() }
	for n := h.rotations[log]; n > 0; n-- {
		for _, ext := range []string{"", ".gz"} {
			_ = os.Rename(fmt.Sprint(path, ".", n, ext), fmt.Sprint(path, ".", n+1, ext)) // One of the two exists.
		}
	}
	h.rotations[log]++
	writeSlowly := func(name string, text []byte) {
		half := h.rnd.IntN(len(text))
		h.write(name, string(text[:half]))
		pause()
		h.write(name, string(text[half:]))
		pause()
	}
	if h.rnd.IntN(2) == 0 {
		h.note("rename", log)
		require.NoError(h, os.Rename(path, path+".1"))
		pause()
		h.write(log, "")
	} else {
		h.note("copytruncate", log)
		writeSlowly(log+".1", text)
		require.NoError(h, os.Truncate(path, 0))
	}
	if pause(); h.rnd.IntN(2) == 0 {
		h.note("compress", log)
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(text) // A buffer does not fail.
		_ = w.Close()
		writeSlowly(log+".1.gz", packed.Bytes())
		require.NoError(h, os.Remove(path+".1"))
	}
}
