package logfile

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// logrotateSteps returns the changes by which logrotate rotates and compresses a small a.log, in their order.
func logrotateSteps(s *site, method string) (steps []func()) {
	copySteps := func(from, to string, encode func(string) string) []func() {
		return []func(){func() { s.write(to, "") }, func() { s.write(to, encode(s.read(from))) }}
	}
	plain := func(text string) string { return text }

	switch method {
	case "create":
		steps = []func(){func() { s.rename("a.log", "a.log.1") }, func() { s.write("a.log", "") }}
	case "copytruncate":
		steps = append(copySteps("a.log", "a.log.1", plain), func() { s.truncate("a.log") })
	case "renamecopy":
		steps = slices.Concat([]func(){func() { s.rename("a.log", "a.log.tmp") }},
			copySteps("a.log.tmp", "a.log.1", plain), []func(){func() { s.remove("a.log.tmp") }})
	}
	return slices.Concat(steps, copySteps("a.log.1", "a.log.1.gz", gzipped), []func(){func() { s.remove("a.log.1") }})
}

func TestFollowLooksBetweenTheStepsOfLogrotate(t *testing.T) {
	for _, method := range []string{"create", "copytruncate", "renamecopy"} {
		for _, seenBefore := range []bool{true, false} {
			for after := range logrotateSteps(nil, method) {
				t.Run(fmt.Sprintf("%s seen=%t after step %d", method, seenBefore, after), func(t *testing.T) {
					onSite(t, func(s *site) {
						s.write("a.log", "same\nzero\n")
						s.expect("same", "zero")
						if !seenBefore {
							s.rename("a.log", "a.log.2")
						}
						s.write("a.log", "same\none\n")
						for i, step := range logrotateSteps(s, method) {
							if step(); i == after {
								s.run(2 * time.Second)
							}
						}
						s.run(2 * settleTime)
						s.write("a.log", "same\ntwo\n")
						s.expect("same", "one", "same", "two")
					}, "*.log")
				})
			}
		}
	}
}

func TestFollowHoldsNoOtherLogForAFileThatHasMoved(t *testing.T) {
	for _, other := range []string{"b.log", "a.1.log"} {
		onSite(t, func(s *site) {
			s.write("a.log", "same\n")
			s.expect("same")
			s.restart()
			s.write(other, "same\nother\n")
			// A scan asks about a.log after it has found that file, and before it opens it.
			rotate := sync.OnceFunc(func() { s.rename("a.log", "a.log.1") })
			s.follower.cfg.Ignore = func(string) bool { rotate(); return false }
			s.run(PollInterval)
			s.remove(other)
			s.expect("same", "other")
		}, "*.log")
	}
}

func TestFollowKnowsACopyThatIsRemovedAfterItWasOpened(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "one\n")
		s.expect("one")
		s.write("a.log.1", "one\n")
		s.remove("a.log")
		_, unknown, _ := s.follower.locate()
		require.Len(s, unknown, 1)
		file, err := os.Open(unknown[0].Path)
		require.NoError(s, err)
		defer file.Close()

		s.remove("a.log.1")
		require.True(s, s.follower.waits(&possibleCopy{candidate: unknown[0], file: file}, map[fileID]suspect{}))
	}, "*.log")
}

// An interrupted rotation leaves NAME.tmp behind, which must hide no file for good.
func TestFollowReadsEqualFilesBesideALeftover(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "same\none\n")
		s.expect("same", "one")
		s.rename("a.log", "a.log.tmp")
		s.expect()
		s.write("a.log.1", "same\n")
		s.run(copyTime)
		s.expect("same")
	}, "*.log")

	onSite(t, func(s *site) {
		s.write("a.log.1", "same\n")
		s.write("a.log.tmp", "same\n")
		s.run(copyTime)
		s.expect("same", "same")
	}, ".")

	onSite(t, func(s *site) {
		s.write("a.log", "")
		s.write("a.log.tmp", "one\n")
		s.write("a.log.1", "one\n")
		s.expect("one")
	}, "a.log", "a.log.1")
}

func TestFollowReadsANamedFileWhoseCopyIsSkipped(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "")
		s.write("a.log.tmp", "one\n")
		s.write("old/a.log.1", "one\n")
		s.run(time.Second)
		s.remove("a.log.tmp")
		s.expect("one")
	}, "a.log*")
}

func TestFollowReadsARunThatBeginsLikeTheCompressedOne(t *testing.T) {
	onSite(t, func(s *site) {
		const line = "2025-03-14 08:15:01 started"
		s.write("a.log", line+"\n")
		s.expect(line)
		s.restart()
		s.write("a.log.gz", gzipped(s.read("a.log")))
		s.write("next", line+"\n"+line+" again\n")
		s.rename("next", "a.log")
		s.expect(line, line+" again")
	}, "a.log")
}

func TestFollowReadsAGrowingFileThatRepeatsTheOneBefore(t *testing.T) {
	onSite(t, func(s *site) {
		const lines = 20
		s.write("a.log.20250314", strings.Repeat("tick\n", lines))
		s.run(10 * time.Second)
		require.Len(s, s.entries, lines)
		for range lines {
			s.write("a.log.20250315", "tick\n")
			require.NoError(s, os.Chtimes(s.path("a.log.20250315"), time.Time{}, time.Now()))
			s.run(time.Second)
		}
		require.Len(s, s.entries, lines, "it may be a slow copy")
		s.write("a.log.20250315", "tick\n")
		s.run(5 * time.Second)
		require.Len(s, s.entries, 2*lines+1, "it is read as soon as it is longer than the other file")
	}, ".")
}
