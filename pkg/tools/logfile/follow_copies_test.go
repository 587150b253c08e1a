package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// skip runs for a while, and forgets the entries and the problems so far.
func (s *site) skip(d time.Duration) {
	s.run(d)
	s.entries, s.logs, s.problems = nil, nil, nil
}

// requireProblem checks that the only problem has a text.
func (s *site) requireProblem(text string) {
	s.Helper()
	require.Len(s, s.problems, 1)
	require.Contains(s, s.problems[0], text)
}

func TestFollowReadsAReportThatDiffersInTheMiddle(t *testing.T) {
	report := func(state string) string {
		return "check\n" + state + "\n" + strings.Repeat("a volume is mounted\n", 200)
	}
	for name, rewrite := range map[string]func(s *site){
		"in place": func(s *site) { s.truncate("a.log"); s.write("a.log", report("FAIL")) },
		"stopped":  func(s *site) { s.restart(); s.truncate("a.log"); s.write("a.log", report("FAIL")) },
		"compressed": func(s *site) {
			s.restart()
			s.write("a.log.1.gz", gzipped(report("FAIL")))
			s.truncate("a.log")
		},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write("a.log", report("good"))
				s.skip(10 * time.Second)
				rewrite(s)
				s.run(time.Minute)
				s.expect(strings.Split(strings.TrimSpace(report("FAIL")), "\n")...)
			}, "a.log")
		})
	}
}

func TestFollowRepeatsNoTouchedFile(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "one\n")
		s.expect("one")
		for _, ahead := range []time.Duration{time.Hour, 2 * time.Hour} {
			require.NoError(s, os.Chtimes(s.path("a.log"), time.Time{}, time.Now().Add(ahead).AddDate(100, 0, 0)))
			s.expect()
			s.restart()
		}
		require.Empty(s, s.problems)
	}, "a.log")
}

func TestFollowKeepsTheLogOfAReusedID(t *testing.T) {
	for quiet, busy := range map[string]string{"quiet.log": "busy.log", "a/app.log": "b/app.log"} {
		onSite(t, func(s *site) {
			s.write(quiet, "header\n")
			s.write(busy, "header\nbefore\n")
			s.skip(10 * time.Second)
			s.restart()
			s.write(quiet+".1.gz", gzipped("header\n"))
			s.rename(busy, busy+".1")
			s.rename(quiet, busy)
			s.write(busy, "after\n")
			s.write(quiet, "")
			s.expect("header", "after")
			require.Equal(s, []string{busy, busy}, s.logs)
		}, ".")
	}
}

// The files that were there at the first start are logs of their own, to whose names a rotation moves other files.
func TestFollowKeepsAFileThatIsRotatedToTheNameOfAnotherLog(t *testing.T) {
	for _, names := range [][3]string{
		{"a.log", "a.1.log", "a.2.log"},
		{"a.1.log", "a.2.log", "a.3.log"},
		{"x/logs/a.log", "y/archive/a.log.1", "y/archive/a.log.2"},
	} {
		onSite(t, func(s *site) {
			s.write(names[0], "newer\n")
			s.write(names[1], "older\n")
			s.skip(10 * time.Second)
			s.restart()
			s.write(names[0], "unread\n")
			s.rename(names[1], names[2])
			s.rename(names[0], names[1])
			s.run(time.Minute)
			s.expect("unread")
		}, ".")
	}
}

func TestFollowWaitsForASlowCopy(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log.2", "line\n") // The copy begins like this file, too.
		s.write("a.log", strings.Repeat("line\n", 10))
		s.skip(10 * time.Second)
		s.rename("a.log", "a.log.tmp")
		s.write("a.log", "")
		for range 10 {
			s.write("a.log.1", "line\n")
			s.run(copyTime / 2)
		}
		s.remove("a.log.tmp")
		s.run(time.Minute)
		s.expect()
		require.Empty(s, s.problems)
	}, "a.log")
}

func TestFollowReadsACopyThatStaysAndSaysSo(t *testing.T) {
	for name, text := range map[string]string{"a.log.1.gz": gzipped("one\n"), "b.log": "one\n"} {
		onSite(t, func(s *site) {
			s.write("a.log", "one\n")
			s.expect("one")
			s.write(name, text)
			s.run(copyTime)
			s.expect("one")
			s.requireProblem(name + " begins like a.log")
		}, ".")
	}
}

func TestFollowHoldsACopyOfTheCurrentFileWhileThatStays(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "one\n")
		s.expect("one")
		s.write("a.log.bak", "one\n")
		s.run(5 * copyTime)
		s.expect()
		s.rename("a.log", "a.log.1")
		s.write("a.log", "")
		s.expect("one")
		s.requireProblem("a.log.bak begins like a.log.1")
	}, "a.log")
}

// A program writes each line to two files.
func TestFollowHoldsNoLogThatGrowsWithAnother(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "line\n")
		s.expect("line")
		s.write("b.log", "line\n")
		for range 20 {
			s.write("a.log", "line\n")
			s.write("b.log", "line\n")
			s.run(time.Second)
		}
		require.Contains(s, s.logs, "b.log")
	}, ".")
}

func TestFollowSaysNothingOfLogsWithTheSameHeader(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "header\n")
		s.write("b.log", "header\nb\n")
		s.write("b.log.1", "header\n")
		require.NoError(s, os.Chtimes(s.path("b.log.1"), time.Time{}, time.Now().Add(-time.Hour)))
		s.run(time.Minute)
		s.entries = nil
		s.rename("b.log", "b.log.2")
		s.write("b.log", "header\n")
		s.expect("header")
		require.Empty(s, s.problems)
	}, "*.log")
}

func TestFollowStoresAnUnpackedArchiveOnce(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "first", "first")
		s.writeAt(at.Add(time.Second), "a.log", "same")
		s.run(10 * time.Second)
		text := s.read("a.log")
		s.write("a.log.1.gz", gzipped(text))
		s.truncate("a.log")
		s.writeAt(at.Add(time.Second), "a.log", "same")
		s.run(time.Minute)
		s.write("a.log.1", text)
		s.remove("a.log.1.gz")
		require.Equal(s, strings.Fields("first first same same"), s.stored())
		s.requireProblem("two files of a.log cover the same times")
	}, "a.log")
}

// A file that has a copy goes on beyond that copy, into a second that it shares with the next file.
func TestFollowKeepsLateLinesOfAFileThatHasACopy(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		s.writeAt(at, "a.log", "first")
		s.writeAt(at.Add(time.Second), "a.log", "second")
		s.write("a.log.2", s.read("a.log"))
		s.run(time.Minute)
		s.rename("a.log", "a.log.1")
		s.writeAt(at.Add(time.Minute), "a.log", "same")
		s.run(10 * time.Second)
		s.writeAt(at.Add(time.Minute), "a.log.1", "same")
		require.Equal(s, strings.Fields("first second same same"), s.stored())
	}, ".")
}

// The workers of a server have numbered files, and start together.
func TestFollowKeepsEqualLinesOfFilesWithOtherFirstLines(t *testing.T) {
	onSite(t, func(s *site) {
		at := time.Now()
		for _, name := range []string{"a.log.1", "a.log.2"} {
			s.writeAt(at, name, name)
			s.writeAt(at.Add(time.Second), name, "same")
		}
		require.ElementsMatch(s, strings.Fields("a.log.1 same a.log.2 same"), s.stored())
	}, ".")
}

func TestFollowWarnsOfAnUnknownKindOfRotation(t *testing.T) {
	for _, c := range []struct {
		to             string
		stopped, warns bool
	}{
		{"logs/2025-03/a-03-14-2025-1.log.gz", true, true},
		{"logs/a.log.Friday", true, true},
		{"logs/a.log.Friday", false, false},
		{"logs/named-a.log", true, false},
		{"logs/old/a.log.1.gz", true, false},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write("logs/a.log", "one\n")
				s.expect("one")
				if c.stopped {
					s.restart()
				}
				if filepath.Ext(c.to) == ".gz" {
					s.write(c.to, gzipped("one\ntwo\n"))
					s.remove("logs/a.log")
				} else {
					s.write("logs/a.log", "two\n")
					s.rename("logs/a.log", c.to)
				}
				s.write("logs/a.log", "")
				s.expect("two")
				s.restart()
				s.expect()
				if c.warns {
					s.requireProblem("logs/a.log was rotated to " + c.to)
				} else {
					require.Empty(s, s.problems)
				}
			}, "logs/*.log")
		})
	}
}

func TestFollowReadsRotatedFilesInTheOrderOfTheirLines(t *testing.T) {
	line := func(second int, tag, text string) string {
		return fmt.Sprintf("1999-12-31T08:00:%02d.000000001Z stdout %s %s\n", second, tag, text)
	}
	for path, want := range map[string][]string{".": {"one", "two", "three", "four"}, "0.log": {"four"}} {
		onSite(t, func(s *site) {
			for i, file := range [][2]string{
				{"0.log", line(5, "F", "ur")},
				{"0.log.19991231-080005", line(3, "F", "ree") + line(4, "P", "fo")},
				{"0.log.19991231-080003.gz", gzipped(line(2, "F", "o") + line(2, "P", "th"))},
				{"0.log.19991231-080002.gz", gzipped(line(0, "F", "one") + line(1, "P", "tw"))},
			} {
				s.write(file[0], file[1])
				changed := time.Now().Add(time.Duration(i-10) * time.Minute)
				require.NoError(s, os.Chtimes(s.path(file[0]), changed, changed))
			}
			s.expect(want...)
		}, path)
	}
}

func TestFollowReadsANamedArchiveOfASkippedFile(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "")
		s.write("a.log.1", "one\n")
		s.expect()
		s.write("a.log.1.gz", gzipped("one\n"))
		s.remove("a.log.1")
		s.expect("one")
	}, "a.log", "*.gz")
}

// logrotate also compresses an empty log.
func TestFollowSaysNothingOfAnEmptyArchive(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "one\n")
		s.expect("one")
		s.write("a.log.1.gz", gzipped(""))
		s.run(time.Minute)
		require.Empty(s, s.problems)
	}, "a.log")
}

func TestFollowHoldsNoFileForACurrentOneThatCameLater(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.log", "same\nsame\n")
		s.expect("same", "same")
		s.rename("a.log", "a.log.2")
		s.write("a.log.1", "same\n")
		s.run(2 * time.Second)
		s.write("a.log", "same\nthree\n")
		s.write("a.log.2.gz", gzipped("same\nsame\n"))
		s.remove("a.log.2")
		s.run(copyTime)
		s.expect("same", "three", "same")
	}, "a.log")
}
