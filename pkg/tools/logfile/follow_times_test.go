package logfile

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// writeAt adds lines with a time to a file, as a program does whose clock has that time.
func (s *site) writeAt(at time.Time, name string, lines ...string) {
	for _, line := range lines {
		s.write(name, at.UTC().Format(time.DateTime)+" "+line+"\n")
	}
	require.NoError(s, os.Chtimes(s.path(name), at, at))
}

// stored runs for ten seconds, and returns the last word of each line that a store keeps: one of those with equal texts
// and timestamps.
func (s *site) stored() (lines []string) {
	s.run(10 * time.Second)
	seen := map[string]bool{}
	for _, e := range s.entries {
		if key := fmt.Sprint(e.Time+e.Tie, string(e.Text)); !seen[key] {
			seen[key] = true
			words := strings.Fields(string(e.Text))
			lines = append(lines, words[len(words)-1])
		}
	}
	return lines
}

func TestFollowKeepsEqualLinesOfAnOlderFileThatIsFoundLast(t *testing.T) {
	for _, restart := range []bool{false, true} {
		onSite(t, func(s *site) {
			s.writeAt(time.Now(), "a.log", "zero")
			s.run(10 * time.Second)
			s.rename("a.log", "a.log.2")

			at := time.Now().Add(900 * time.Millisecond)
			s.writeAt(at, "a.log", "same", "newer", "same")
			s.writeAt(at.Add(time.Second), "a.log", "last")
			s.run(10 * time.Second)
			if restart {
				s.restart()
			}
			s.writeAt(at, "a.log.1", "same", "older", "same")
			require.ElementsMatch(s, strings.Fields("zero same older same same newer same last"), s.stored())
		}, "a.log")
	}
}

// The last entry of a file waits for lines that continue it, and the next file may overtake it meanwhile.
func TestFollowKeepsEqualLinesOfAnOlderFileThatIsFinishedLast(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "same", "older")
		s.run(10 * time.Second)
		s.rename("a.log", "a.log.1")
		s.writeAt(at, "a.log", "same", "newer")
		s.writeAt(at.Add(time.Second), "a.log", "last")
		s.run(10 * time.Second)
		s.writeAt(at, "a.log.1", "same")
		require.ElementsMatch(s, strings.Fields("same older same same newer last"), s.stored())
	}, "a.log")
}

// sed -i replaces a log, while its program goes on writing to the deleted file.
func TestFollowRepeatsNoLineOfAnEditedLog(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "same", "same")
		s.writeAt(at.Add(time.Second), "a.log", "secret")
		s.run(2 * time.Second)

		program, err := os.OpenFile(s.path("a.log"), os.O_WRONLY|os.O_APPEND, 0)
		require.NoError(s, err)
		defer program.Close()
		s.writeAt(at, ".part", "same", "same")
		s.writeAt(at.Add(time.Second), ".part", "masked")
		s.rename(".part", "a.log")
		_, err = program.WriteString(time.Now().UTC().Format(time.DateTime) + " later\n")
		require.NoError(s, err)
		require.ElementsMatch(s, strings.Fields("same same secret masked later"), s.stored())
	}, "a.log")
}

func TestFollowRepeatsNoLineOfAnEditedFile(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		file string
		// The times of the lines and of the edit count from a whole second.
		first, last, edit time.Duration
	}{
		"a short job":                     {"a.log", 100 * ms, 400 * ms, 400 * ms},
		"a dated file":                    {"a.log.20000101", 0, time.Second, time.Second},
		"a job that begins on a second":   {"a.log.20000101", 0, 400 * ms, 400 * ms},
		"a job that finishes on a second": {"a.log.20000101", 600 * ms, time.Second, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.run(time.Second)
				at := time.Now().UTC()
				line := func(after time.Duration, word string) string {
					return at.Add(after).Format(time.DateTime+".000 ") + word + "\n"
				}
				s.write(c.file, line(c.first, "begin")+line(c.first, "secret")+line(c.last, "last"))
				require.NoError(s, os.Chtimes(s.path(c.file), at, at.Add(c.last)))
				s.run(2 * time.Second)
				s.write(".part", line(c.first, "begin")+line(c.first, "masked")+line(c.last, "last"))
				require.NoError(s, os.Chtimes(s.path(".part"), at, at.Add(c.edit)))
				s.rename(".part", c.file)
				require.Equal(s, strings.Fields("begin secret last masked"), s.stored())
			}, "a.log*")
		})
	}
}

// A file with a single time may as well have been rotated within the second in which the other one begins.
func TestFollowRepeatsAnEditedFileWithASingleTime(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "begin", "secret")
		s.writeAt(at.Add(time.Second), "a.log", "last")
		s.run(2 * time.Second)
		s.writeAt(at, ".part", "begin", "masked")
		s.rename(".part", "a.log")
		require.Equal(s, strings.Fields("begin secret last begin masked"), s.stored())
	}, "a.log")
}

func TestFollowRepeatsNoLineOfACopyFromTheFirstSecond(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "begin", "copied")
		s.run(2 * time.Second)
		s.writeAt(at, "a.log.20000101", "begin", "copied")
		s.writeAt(at.Add(2*time.Second), "a.log", "last")
		s.run(10 * time.Second)
		s.rename("a.log", "a.log.1")
		require.Equal(s, strings.Fields("begin copied last"), s.stored())
	}, "a.log")
}
