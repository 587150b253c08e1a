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

func TestFollowRepeatsNoLineOfAShortJobWhoseLogIsEdited(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now().Add(100 * time.Millisecond)
		write := func(name, word string) {
			const layout = time.DateTime + ".000"
			end := at.Add(300 * time.Millisecond)
			s.write(name, at.UTC().Format(layout)+" begin\n"+end.UTC().Format(layout)+" "+word+"\n")
			require.NoError(s, os.Chtimes(s.path(name), end, end))
		}
		write("a.log", "secret")
		s.run(2 * time.Second)
		write(".part", "masked")
		s.rename(".part", "a.log")
		require.Equal(s, strings.Fields("begin secret masked"), s.stored())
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
