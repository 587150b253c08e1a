package logdiff

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/model"
)

// carrier returns the line and the metadata of an entry with an error.
type carrier func(text string) (line string, metadata []string)

const frames = "\n\tat shop.Pay.run(Pay.java:7)"

var carriers = map[string]carrier{
	"attributes": func(text string) (string, []string) {
		return "failed", []string{"exception_message", text, "exception_type", "*errors.errorString"}
	},
	"event": func(text string) (string, []string) {
		return "", []string{"event_name", "pay.failed", "exception_message", text, "exception_type", "Error"}
	},
	"several lines": func(text string) (string, []string) {
		return "", []string{"exception_message", "\nInvalid call:\n\n  \x1b[31m" + text + "\x1b[0m\n"}
	},
	"long": func(text string) (string, []string) {
		return "failed", []string{"error", text + " in " + strings.Repeat("verylongwordofaquerythatfailed ", 99)}
	},
	"JSON": func(text string) (string, []string) {
		return fmt.Sprintf(`{"msg":"failed","err":{"type":"Error","message":%q}}`, text), nil
	},
	"beside an exception": func(text string) (string, []string) {
		return "failed", []string{"error", text, "exception_message", "gave up", "exception_type", "RetryError"}
	},
	"beside other errors": func(text string) (string, []string) {
		return fmt.Sprintf(`{"msg":"failed","error_message":"sorry","error_info":"see the manual","err":%q}`, text), nil
	},
	"stack trace": func(text string) (string, []string) { return "failed\na.PayException: " + text + frames, nil },
	"root cause": func(text string) (string, []string) {
		stack := "a.PayException: no" + frames + "\nCaused by: a.BException: " + text + frames
		return "failed", []string{"exception_message", "no", "exception_stacktrace", stack}
	},
}

// fail writes an error every 30 seconds from a time on, with a new ID for each #. It returns the last one.
func (s *scene) fail(from int64, carry carrier, text func() string) (last *meaning.Entry) {
	for at := from + 1; at < 2*half; at += 30 {
		s.count++
		line, pairs := carry(strings.ReplaceAll(text(), "#", fmt.Sprintf("7%x", s.rnd.Uint32())))
		e := model.Entry{Timestamp: start.UnixNano() + at*1e9 + s.count, Line: line}
		metadata := labels.FromStrings(append(pairs, levelLabel, "error")...)
		metadata.Range(func(l labels.Label) {
			e.Metadata = append(e.Metadata, model.Pair{Name: l.Name, Value: l.Value})
		})
		s.src.Add(labels.FromStrings("service_name", "web", "env", "prod"), e)
		last = meaning.Read(line, metadata)
	}
	return last
}

func TestNewErrorBehindAKnownMessage(t *testing.T) {
	for name, carry := range carriers {
		for _, c := range []struct{ known, fresh, want string }{
			{"card # declined", "pool exhausted after # tries", "pool exhausted after <_> tries"},
			{`no key "zip" in order #`, `no key "city" in order #`, `no key "city" in order <_>`},
			{"got status 404", "got status 503", "got status 503"},
		} {
			t.Run(name+"/"+c.fresh, func(t *testing.T) {
				s := newScene(t)
				s.every("web", 5, 0, 2*half, served)
				s.fail(0, carry, func() string { return c.known })
				last := s.fail(half, carry, func() string { return c.fresh })
				rows := s.rows()
				require.Len(t, rows, 1)
				require.Equal(t, changeNew, rows[0].Change)
				require.Contains(t, rows[0].Title, c.want)

				query := `sum(count_over_time({env="prod"} ` + last.SameError() + ` [40m]))`
				require.EqualValues(t, rows[0].Lines, s.value(query, start.UnixNano()+2*half*1e9), query)
			})
		}
	}
}

func TestIDsAndNamesMakeNoNewError(t *testing.T) {
	for name, carry := range carriers {
		s := newScene(t)
		s.every("web", 5, 0, 2*half, served)
		for _, format := range []string{"order # of '%s' is gone", "coupon %s has expired"} {
			s.fail(0, carry, func() string {
				return fmt.Sprintf(format, []byte{'k', 'a' + byte(s.rnd.IntN(26)), 'o', 'a' + byte(s.rnd.IntN(26))})
			})
		}
		require.Empty(t, s.rows(), name)
	}
}

func TestTwoNewErrorsOfOneMessageHaveTwoRows(t *testing.T) {
	s := newScene(t)
	s.every("web", 5, 0, 2*half, served)
	s.fail(half, carriers["attributes"], func() string { return "pool exhausted" })
	s.fail(half, carriers["attributes"], func() string { return "the disk is full" })
	s.requireRows("web new =failed", "web new =failed")
}

func TestMessagesThatAreNames(t *testing.T) {
	for _, name := range testshort.Cases([]string{"attributes", "event", "JSON", "beside an exception"}) {
		// The names of 30 writers are more than a miner has room for.
		for _, writers := range []int{1, 30} {
			t.Run(fmt.Sprint(name, "/", writers), func(t *testing.T) {
				namesFrom := func(from int64) *scene {
					s := newScene(t)
					s.every("web", 5, 0, 2*half, served)
					for range writers {
						s.fail(from, carriers[name], func() string {
							return strings.Map(func(rune) rune { return 'g' + s.rnd.Int32N(20) }, "name")
						})
					}
					return s
				}
				calm := namesFrom(0)
				calm.requireRows()
				otherType := func(text string) (string, []string) { return "broke\na.Exception: " + text + frames, nil }
				calm.fail(half, otherType, func() string { return "pool exhausted" })
				rows := calm.rows()
				require.Len(t, rows, 1)
				require.Contains(t, rows[0].Title, "pool exhausted")

				require.EqualValues(t, writers*half/30, namesFrom(half).rows()[0].Lines)
			})
		}
	}
}
