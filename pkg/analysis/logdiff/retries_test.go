package logdiff

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// repeated is an error that is written a number of times, from a second on, with a pause in seconds.
type repeated struct {
	text  string
	from  float64
	times int
	pause float64
}

// rowsOfRepeated returns the rows of a service that serves requests and has some errors.
func rowsOfRepeated(t *testing.T, carry carrier, errors []repeated) []*Row {
	s := newScene(t)
	s.every("web", 20, 0, 2*half, served)
	for _, r := range errors {
		line, pairs := carry(r.text)
		var metadata []model.Pair
		labels.FromStrings(append(pairs, levelLabel, "error")...).Range(func(l labels.Label) {
			metadata = append(metadata, model.Pair{Name: l.Name, Value: l.Value})
		})
		for i := range r.times {
			s.count++
			at := start.UnixNano() + int64((r.from+float64(i)*r.pause)*1e9) + s.count
			entry := model.Entry{Timestamp: at, Line: line, Metadata: metadata}
			s.src.Add(labels.FromStrings("service_name", "web", "env", "prod"), entry)
		}
	}
	rows, _ := s.compare(false)
	return rows
}

// clients returns the errors of clients that retry, at even distances within both time ranges.
func clients(format string, times int, pause float64, names ...string) (out []repeated) {
	for i, name := range names {
		out = append(out, repeated{fmt.Sprintf(format, name), float64(50 + i*2*half/len(names)), times, pause})
	}
	return out
}

var (
	fourNames = []string{"marta", "olek", "priya", "tomas"}
	// retriedCarriers have the error in the line, in a field of the line, and in the metadata.
	retriedCarriers = []string{"stack trace", "root cause", "JSON", "attributes", "beside an exception"}
)

func TestBurstOfRetriesIsNoNewError(t *testing.T) {
	const unknown = "User %s not found"
	with := func(format string, last repeated) []repeated {
		return append(clients(format, 12, 1, fourNames...)[:2], last)
	}
	manyNames := append([]string{"ines", "bruno", "wanda", "yusuf", "keiko", "dario"}, fourNames...)
	for name, errors := range map[string][]repeated{
		"two clients in each range":    clients(unknown, 12, 1, fourNames...),
		"one client in each range":     clients(unknown, 30, 1, "marta", "priya"),
		"five clients in each range":   clients(unknown, 20, 1, manyNames...),
		"slow retries":                 clients(unknown, 12, 30, fourNames...),
		"a name that stands alone":     clients("'%s'", 12, 1, fourNames...),
		"a name that the miner misses": with("%s is locked", repeated{"priya is locked", 1500, 30, 1}),
		"a number":                     clients("no order %s here", 30, 1, "17", "23", "42", "51"),
		"far more retries than before": with(unknown, repeated{"User priya not found", 1500, 200, 1}),
		"a client that comes back": append(
			clients(unknown, 12, 1, fourNames...), repeated{"User priya not found", 2000, 12, 1}),
		"after names that came once": append(clients("'%s'", 1, 0, fourNames...)[:2], repeated{"'priya'", 1500, 12, 1}),
	} {
		for _, carrier := range retriedCarriers {
			t.Run(name+"/"+carrier, func(t *testing.T) {
				for _, r := range rowsOfRepeated(t, carriers[carrier], errors) {
					require.Contains(t, []string{changeMore, changeSimilar}, r.Change, "%s %s", r.Value, r.Title)
				}
			})
		}
	}
}

func TestBurstWithANewNameHasAQuietRow(t *testing.T) {
	for _, format := range []string{"'%s'", "User %s not found", `relation "%s" does not exist`, "%s is locked"} {
		known, fresh := fmt.Sprintf(format, "price"), fmt.Sprintf(format, "city")
		errors := []repeated{{known, 50, 6, 3}, {fresh, 1500, 18, 3}, {"pool exhausted", 1900, 1, 0}}
		for _, carrier := range retriedCarriers {
			t.Run(format+"/"+carrier, func(t *testing.T) {
				rows := rowsOfRepeated(t, carriers[carrier], errors)
				isOfBurst := func(r *Row) bool { return strings.Contains(r.Title+r.Value, fresh) }
				require.Equal(t, len(rows)-1, slices.IndexFunc(rows, isOfBurst))
				last := rows[len(rows)-1]
				require.Equal(t, changeSimilar, last.Change)
				require.EqualValues(t, 18, last.Lines)
				require.False(t, last.isTrouble())
			})
		}
	}
}

func TestBurstsOfOneMessageShareARow(t *testing.T) {
	for _, carrier := range retriedCarriers {
		rows := rowsOfRepeated(t, carriers[carrier], clients("User %s not found", 12, 1, fourNames...))
		require.Len(t, rows, 1, carrier)
		require.Equal(t, 1, rows[0].AlsoCount, carrier)
	}
}

func TestReportedBurstsHaveNoSecondRow(t *testing.T) {
	const format = "User %s not found"
	errors := slices.Concat(clients(format, 6, 1, fourNames...)[:2], clients(format, 100, 1, fourNames...)[2:])
	for _, carrier := range retriedCarriers {
		rows := rowsOfRepeated(t, carriers[carrier], errors)
		require.Len(t, rows, 1, carrier)
		require.Equal(t, changeMore, rows[0].Change, carrier)
	}
}

func TestBurstsOfTwoErrorsHaveTwoRows(t *testing.T) {
	traceback := func(exception string) (string, []string) {
		return "job failed\nTraceback (most recent call last):\n  File \"a.py\", line 3, in run\n" + exception, nil
	}
	rows := rowsOfRepeated(t, traceback, []repeated{
		{"KeyError: 'price'", 50, 6, 3}, {"NameError: name 'foo' is not defined", 500, 6, 3},
		{"KeyError: 'city'", 1500, 9, 3}, {"NameError: name 'bar' is not defined", 1900, 8, 3},
	})
	require.Len(t, rows, 2)
	require.Contains(t, rows[0].Title, "KeyError: 'city'")
	require.Contains(t, rows[1].Title, "NameError: name 'bar'")
}

func TestNewCauseIsNoBurstOfRetries(t *testing.T) {
	users := clients("User %s not found", 12, 1, fourNames...)
	keys := clients("'%s'", 12, 1, fourNames...)
	codes := clients("got status %s", 12, 1, "404", "409", "404", "409")
	quoted := clients(`call gave "%s"`, 12, 1, fourNames...)
	once := []repeated{{`no key "zip" here`, 50, 1, 0}}
	declined := []repeated{{"card declined", 50, 12, 1}}
	redis := []repeated{{"redis is down", 0, 80, 30}}
	steady := []repeated{{`no key "zip" here`, 0, 80, 30}}
	for name, c := range map[string]struct {
		usual []repeated
		fresh repeated
	}{
		"another message":             {users, repeated{"the directory is down", 1500, 12, 1}},
		"another message among names": {keys, repeated{"pool exhausted", 1500, 100, 0.1}},
		"one line of another message": {keys, repeated{"pool exhausted", 1500, 1, 0}},
		"an outage that has ended":    {users, repeated{"User null not found", 1500, 100, 3}},
		"an outage that goes on":      {users, repeated{"User null not found", 2*half - 40, 39, 1}},
		"another code":                {codes, repeated{"got status 503", 1500, 12, 1}},
		"another quoted outcome":      {quoted, repeated{`call gave "disk full"`, 1500, 12, 1}},
		"many requests":               {steady, repeated{`no key "city" here`, 1500, 30, 0.3}},
		"a few requests":              {steady, repeated{`no key "city" here`, 1500, 12, 1}},
		"far more than any retries":   {users, repeated{"User null not found", 1500, 1000, 0.1}},
		"scattered requests":          {steady, repeated{`no key "city" here`, 1500, 6, 100}},
		"another outcome":             {declined, repeated{"card expired", 1500, 12, 1}},
		"many after a single line":    {once, repeated{`no key "city" here`, 1500, 30, 1}},
		"no name by the miner":        {redis, repeated{"kafka is down", 1500, 12, 1}},
	} {
		for _, carrier := range retriedCarriers {
			t.Run(name+"/"+carrier, func(t *testing.T) {
				rows := rowsOfRepeated(t, carriers[carrier], append(slices.Clone(c.usual), c.fresh))
				var titles []string
				for _, r := range rows {
					if r.Change == changeNew {
						titles = append(titles, r.Title)
					}
				}
				require.Contains(t, fmt.Sprint(titles), c.fresh.text)
			})
		}
	}
}
