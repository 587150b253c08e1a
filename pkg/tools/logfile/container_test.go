package logfile

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// containerLog writes the file of a container.
type containerLog struct {
	wrap  func(at time.Time, stream, line string) string
	now   time.Time
	lines []string
}

func (c *containerLog) add(stream, line string) {
	c.now = c.now.Add(time.Millisecond)
	c.lines = append(c.lines, c.wrap(c.now, stream, line))
}

func (c *containerLog) String() string { return strings.Join(c.lines, "") }

func TestStreamsOfAContainerAreJoinedSeparately(t *testing.T) {
	for _, runtime := range []string{"kubelet", "Docker"} {
		c := &containerLog{wrap: wrappers[runtime], now: containerStart}
		c.add("stdout", "2025-03-14 08:15:01 ERROR failed")
		c.add("stderr", "panic: no user")
		c.add("stdout", "a.Gone: 7")
		c.add("stderr", "")
		c.add("stderr", "goroutine 1 [running]:")
		c.add("stdout", "\tat a.Shop.run(Shop.java:7)")
		c.now = c.now.Add(time.Minute)
		c.add("stdout", "a line with a time of its own")
		c.add("stdout", `{"log":"quoted\n","stream":"stderr","time":"2020-01-01T00:00:00Z"}`)
		require.Equal(t, []string{
			"2025-03-14T08:15:01.001Z 2025-03-14 08:15:01 ERROR failed\na.Gone: 7\n\tat a.Shop.run(Shop.java:7)",
			"2025-03-14T08:15:01.002Z panic: no user\n\ngoroutine 1 [running]:",
			"2025-03-14T08:16:01.007Z a line with a time of its own",
			`2025-03-14T08:16:01.008Z {"log":"quoted\n","stream":"stderr","time":"2020-01-01T00:00:00Z"}`,
		}, entries(t, c.String(), Options{}), runtime)
	}
}

func TestAnOpenEntryDoesNotHoldBackTheOtherStream(t *testing.T) {
	onSite(t, func(s *site) {
		for range 20 {
			c := &containerLog{wrap: wrappers["kubelet"], now: time.Now()}
			if s.follower.serial == 0 {
				c.add("stderr", "2025-03-14 08:15:01 ERROR failed")
			}
			c.add("stdout", `{"busy":true}`)
			s.write("0.log", c.String())
			s.run(PollInterval)
		}
		require.Greater(s, len(s.entries), 15)
	}, ".")
}

// randomContainerLog returns a log whose streams have entries of several lines, which lie within each other.
func randomContainerLog(random *rand.Rand) (c *containerLog, texts []string) {
	c = &containerLog{wrap: wrappers["kubelet"], now: containerStart}
	rest := map[string][]string{}
	for n := 0; n < 30 || len(rest["stdout"])+len(rest["stderr"]) > 0; n++ {
		stream := []string{"stdout", "stderr"}[random.IntN(2)]
		if len(rest[stream]) == 0 && n < 30 {
			rest[stream] = []string{fmt.Sprintf("2025-03-14 08:15:01 WARN %d", n)}
			for i := range random.IntN(4) {
				rest[stream] = append(rest[stream], fmt.Sprintf("\tat frame %d of %d", i, n))
			}
			texts = append(texts, strings.Join(rest[stream], "\n"))
		}
		if len(rest[stream]) == 0 {
			continue
		}

		line := rest[stream][0]
		if len(line) > 4 && random.IntN(5) == 0 {
			c.add(stream, line[:4])
			last := &c.lines[len(c.lines)-1]
			*last = strings.Replace(*last, " F ", " P ", 1)
			rest[stream][0] = line[4:]
			continue
		}
		c.add(stream, line)
		rest[stream] = rest[stream][1:]
	}
	return c, texts
}

// takeOne takes at most one entry, and then restarts the Follower.
func (s *site) takeOne() (texts []string) {
	for range 2 * quietTime / PollInterval {
		s.follower.Poll()
		s.follower.Read(func(e FollowedEntry) Verdict {
			if texts != nil {
				return Full
			}
			texts = []string{string(e.Text)}
			return Taken
		})
		time.Sleep(PollInterval)
	}
	s.restart()
	return texts
}

func linesOf(texts []string) []string { return strings.Split(strings.Join(texts, "\n"), "\n") }

func TestFollowResumesWithinInterleavedEntries(t *testing.T) {
	for seed := range uint64(10) {
		c, want := randomContainerLog(rand.New(rand.NewPCG(seed, 0)))
		onSite(t, func(s *site) {
			s.write("0.log", c.String())
			var got []string
			for range len(want) + 1 {
				got = append(got, s.takeOne()...)

				// An earlier release knows only End, and must find each line that was not taken.
				p := s.follower.Positions()[0]
				before := textsOf(t, c.String()[:p.End], Options{})
				for _, line := range linesOf(before) {
					isTaken := func(taken string) bool { return strings.HasPrefix(taken, line) }
					isPart := !slices.Contains(linesOf(want), line)
					require.True(s, isPart || slices.ContainsFunc(linesOf(got), isTaken), "seed %d: %s", seed, line)
				}
			}
			require.ElementsMatch(s, want, got, "seed %d", seed)
		}, ".")
	}
}

// Pauses cut entries at other places than one reader does, but each line is still taken once.
func TestFollowTakesEachLineOfAContainerOnce(t *testing.T) {
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 1))
		c, want := randomContainerLog(random)
		onSite(t, func(s *site) {
			var got []string
			for _, line := range c.lines {
				s.write("0.log", line)
				if random.IntN(3) == 0 {
					got = append(got, s.takeOne()...)
				}
			}
			s.run(5 * time.Second)
			for i := range s.entries {
				got = append(got, string(s.entries[i].Text))
			}
			require.ElementsMatch(s, linesOf(want), linesOf(got), "seed %d", seed)
		}, ".")
	}
}

// Release 0.8 sent each line by itself, and may have stopped within a trace and behind a line that lacked a part.
func TestFollowResumesBehindSingleLines(t *testing.T) {
	const at = "2025-03-14T08:15:01Z "
	const sent = at + "stderr P a lo\n" + at + "stdout F 2025-03-14 08:15:01 WARN a\n" + at + "stdout F \tat b\n"
	onSite(t, func(s *site) {
		s.write("0.log", sent)
		s.watch(time.Second)
		s.follower.files[0].End = int64(len(sent))
		s.restart()
		s.write("0.log", at+"stdout F \tat c\n"+at+"stderr F ng line\n")
		s.expect("\tat c", "a long line")
	}, ".")
}

func TestFollowWaitsForTheRestOfACrash(t *testing.T) {
	for _, wrap := range wrappers {
		onSite(t, func(s *site) {
			for line := range strings.SplitSeq("started\n"+pythonTrace, "\n") {
				s.write("a.log", wrap(time.Now(), "stderr", line))
				s.run(PollInterval)
			}
			s.expect("started", pythonTrace)
		}, ".")
	}
}
