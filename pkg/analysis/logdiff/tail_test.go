package logdiff

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

const customerLine = served + " customer=c%d zone=z%d method=GET took=%dms"

// requests writes count requests in each time range. The customers take turns, and took returns the milliseconds.
func (s *scene) requests(format string, count, customers int, took func(now bool, customer int) int) {
	for i := range 2 * count {
		at, customer := (float64(i)+0.5)*half/float64(count), i%customers
		s.put("web", at, fmt.Sprintf(format, customer, s.rnd.IntN(3), took(at >= half, customer)))
	}
}

// took returns the milliseconds of a slow request or of a usual one.
func (s *scene) took(slow bool) int { return pick(slow, 15+s.rnd.IntN(45), 1200+s.rnd.IntN(2200)) }

// requireTail requires one row, whose tail has some lines in each time range, and whose query finds these lines.
func (s *scene) requireTail(change string, lines, otherLines int) *Row {
	s.t.Helper()
	rows, _ := s.compare(false)
	require.Len(s.t, rows, 1)
	r := rows[0]
	require.Equal(s.t, change, r.Change)
	require.NotNil(s.t, r.Tail)
	require.Equal(s.t, []int64{int64(lines), int64(otherLines)}, []int64{r.Tail.Lines, r.Tail.OtherLines})
	query := "sum(count_over_time(" + r.Tail.LogQL + " [20m]))"
	require.EqualValues(s.t, lines, s.value(query, start.UnixNano()+2*half*1e9), query)
	require.EqualValues(s.t, otherLines, s.value(query, start.UnixNano()+half*1e9), query)
	return r
}

func TestSlowTail(t *testing.T) {
	for format, with := range map[string][]string{
		customerLine: {"customer=c2"},
		`{"msg":"served","customer":"c%d","zone":"z%d","duration_ms":%d}`:                    {"customer=c2"},
		`10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /v%d HTTP/1.1" 200 5 "-" "z%d" %dms`: {"path=/v2"},
		"INFO customer=c%d zone=z%d query took %d ms":                                        {"customer=c2"},
	} {
		s := newScene(t)
		s.requests(format, 200, 10, func(now bool, customer int) int { return s.took(now && customer == 2) })
		require.Equal(t, with, s.requireTail(changeHigher, 20, 0).With, format)
	}
}

func TestTailBeyondThePercentile(t *testing.T) {
	s := newScene(t)
	s.requests(customerLine, 400, 50, func(now bool, customer int) int { return s.took(now && customer == 2) })
	r := s.requireTail(changeHigher, 8, 0)
	require.False(t, differBy(r.Now, r.Other, fieldFactor))
	require.Equal(t, []string{"customer=c2"}, r.With)
}

func TestTailThatWent(t *testing.T) {
	s := newScene(t)
	s.requests(customerLine, 360, 12, func(now bool, customer int) int { return s.took(!now && customer == 2) })
	require.Equal(t, []string{"customer=c2"}, s.requireTail(changeLower, 0, 30).With)
}

// The baseline has timeouts that are slower than the new tail.
func TestTailBelowUsualOutliers(t *testing.T) {
	s := newScene(t)
	s.requests(customerLine, 600, 60, func(now bool, customer int) int {
		return pick(customer == 7, s.took(now && customer%15 == 2), 5000)
	})
	s.requireTail(changeHigher, 50, 10)
}

// With this many values the distribution shows the change, too. The usual highest hundredth must not hide the customer.
func TestTailOfManyValuesNamesItsCustomer(t *testing.T) {
	s := newScene(t)
	s.requests(customerLine, 3600, 18, func(now bool, customer int) int {
		return pick(now && customer == 2, int(100*s.rnd.ExpFloat64()), 5000)
	})
	r := s.requireRows("web higher took=")[0]
	require.Nil(t, r.Tail)
	require.Equal(t, []string{"customer=c2"}, r.With)
}

func TestTailNamesOneOfVeryManyCustomers(t *testing.T) {
	s := newScene(t)
	for i := range 2 * half {
		customer := pick(i%50 == 0, i, 0)
		s.put("web", float64(i)+0.5, fmt.Sprintf(customerLine, customer, i%3, s.took(i >= half && customer == 0)))
	}
	require.Equal(t, []string{"customer=c0"}, s.requireTail(changeHigher, 24, 0).With)
}

// Every request has the method, though most lines of the service do not. The few slow requests are all in one zone, as
// a third of all requests are.
func TestTailNamesNoCommonValue(t *testing.T) {
	s := newScene(t)
	s.every("web", 1, 0.3, 2*half, rotated)
	for i := range 2 * 420 {
		at := (float64(i) + 0.5) * half / 420
		s.put("web", at, fmt.Sprintf(customerLine, i%7, i%3, s.took(at >= half && i%60 == 0)))
	}
	require.Empty(t, s.requireTail(changeHigher, 7, 0).With)
}

func TestUsualTailsGiveNoRow(t *testing.T) {
	s := newScene(t)
	shapes := []func() float64{
		func() float64 { return 15 / (1 - s.rnd.Float64()) },
		func() float64 { return 30 * math.Exp(2*s.rnd.NormFloat64()) },
		func() float64 { return float64(s.took(s.rnd.IntN(50) == 0)) },
		func() float64 { return float64(pick(s.rnd.IntN(50) == 0, 0, s.took(true))) },
	}
	for i := range 32 {
		s.each(fmt.Sprint("web", i), 6, 0, 2*half, func(bool) string {
			return fmt.Sprintf("%s took=%.0fms", served, shapes[i%len(shapes)]())
		})
	}
	for _, r := range s.rows() {
		require.NotEqual(t, kindNumber, r.Kind, r.Service)
	}
}

func TestOneStallIsNoTail(t *testing.T) {
	s := newScene(t)
	for at := 0.1; at < 2*half; at += 0.5 {
		s.put("web", at, fmt.Sprintf("%s took=%dms", served, s.took(at > 1500 && at < 1512)))
	}
	s.requireRows()
}

func TestOnlyDurationsHaveTails(t *testing.T) {
	for _, name := range []string{"page", "user", "bytes"} {
		s := newScene(t)
		s.requests(served+" customer=c%d zone=z%d "+name+"=%d", 400, 50, func(now bool, customer int) int {
			return s.took(now && customer == 2)
		})
		rows, _ := s.compare(false)
		require.Empty(t, rows, name)
	}
}

func TestNewTailBeginsWithItsFirstLine(t *testing.T) {
	s, n := newScene(t), 0
	s.requests(customerLine, 600, 7, func(now bool, _ int) int {
		n++
		return s.took(now && (n%100 == 1 || n > 1140 && n%6 == 0))
	})
	require.EqualValues(t, start.UnixNano()+half*1e9, s.requireTail(changeHigher, 16, 0).since)
}
