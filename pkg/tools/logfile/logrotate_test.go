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

// logrotateSteps returns the changes by which logrotate rotates and compresses a.log, in the order of its system calls.
func logrotateSteps(s *site, method string) (steps []func()) {
	copySteps := func(from, to string, encode func(string) string) []func() {
		const rest = 3
		var text string
		return []func(){
			func() { text = encode(s.read(from)); s.write(to, "") },
			func() { s.write(to, text[:len(text)-rest]) },
			func() { s.write(to, text[len(text)-rest:]) },
		}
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
	// The compressed file gets the time of the log, which is earlier than that of an uncompressed copy.
	backdate := func() {
		info, err := os.Stat(s.path("a.log.1"))
		require.NoError(s, err)
		require.NoError(s, os.Chtimes(s.path("a.log.1.gz"), time.Time{}, info.ModTime()))
		require.NoError(s, os.Chtimes(s.path("a.log.1"), time.Time{}, info.ModTime().Add(time.Millisecond)))
	}
	steps = append(steps, copySteps("a.log.1", "a.log.1.gz", gzipped)...)
	return append(steps, backdate, func() { s.remove("a.log.1") })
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

func TestFollowThroughASlowRenamecopy(t *testing.T) {
	lines := strings.Fields("a b c d e f g h i j k l")
	for _, firstSeen := range []string{"as a.log", "beside an empty copy", "beside a partial copy"} {
		onSite(t, func(s *site) {
			s.write("a.log", "zero\n")
			s.expect("zero")
			s.rename("a.log", "a.log.2")
			s.write("a.log", strings.Join(lines, "\n")+"\n")
			if firstSeen == "as a.log" {
				s.run(2 * time.Second)
			}
			s.rename("a.log", "a.log.tmp")
			s.write("a.log.1", "")
			if firstSeen == "beside an empty copy" {
				s.run(2 * time.Second)
			}
			for _, line := range lines {
				s.write("a.log.1", line+"\n")
				require.NoError(s, os.Chtimes(s.path("a.log.1"), time.Time{}, time.Now()))
				s.run(time.Second)
			}
			s.remove("a.log.tmp")
			s.expect(lines...)
		}, ".")
	}
}

func TestFollowWhileLogrotateOvertakesAListing(t *testing.T) {
	for _, method := range []string{"create", "copytruncate", "renamecopy"} {
		t.Run(method, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write("a.log", "one\n")
				s.expect("one")
				s.restart()
				s.write("a.log", "two lines\n")
				rotate := sync.OnceFunc(func() {
					for _, step := range logrotateSteps(s, method) {
						step()
					}
				})
				// A scan asks about a.log after it has found that file, and before it lists the rotated ones.
				s.follower.cfg.Ignore = func(string) bool { rotate(); return false }
				s.expect("two lines")
			}, "*.log")
		})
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
		require.True(s, s.follower.isOriginal(s.follower.files[0], &possibleCopy{candidate: unknown[0], file: file}))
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
		s.expect("same")
	}, "*.log")

	onSite(t, func(s *site) {
		s.write("a.log.1", "same\n")
		s.write("a.log.tmp", "same\none\n")
		s.expect("same", "same", "one")
	}, ".")

	onSite(t, func(s *site) {
		s.write("a.log", "")
		s.write("a.log.tmp", "one\n")
		s.write("a.log.1", "one\n")
		s.follower.Close()
		s.start(nil, false)
		s.expect("one")
	}, "a.log", "a.log.1")
}
