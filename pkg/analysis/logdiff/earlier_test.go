package logdiff

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// nanos returns a second of a scene as the API writes times.
func nanos(second int64) string { return strconv.FormatInt(start.UnixNano()+second*1e9, 10) }

const export = "Mar 14 08:00:00 db1 CRON[77]: (root) CMD (/usr/local/bin/export-orders --full)"

// slowdown has a service that is slow from a second on, and a job that starts just before. Another job always runs.
func slowdown(t *testing.T, from float64) *scene {
	s := newScene(t)
	for at := -3.0 * half; at < 2*half; at += 2 {
		s.put("orders", at, fmt.Sprintf("%s took=%dms", served, pick(at >= from, 1, 8)*(100+s.rnd.IntN(200))))
	}
	s.every("cron", 60, -2*half, 2*half, "Mar 14 08:00:00 db1 CRON[76]: (root) CMD (/usr/local/bin/check-disk --all)")
	s.put("cron", from-30, export)
	return s
}

func TestJobJustBeforeAChangeIsListedWithIt(t *testing.T) {
	for _, from := range []float64{half + 10, 1800} { // The first job starts in the other time range.
		s := slowdown(t, from)
		s.put("cron", 300, "Mar 14 08:00:00 db1 CRON[78]: (root) CMD (/usr/local/bin/rotate-keys --all)")
		r := s.rows()[0]
		require.Equal(t, "took", r.Name)
		require.Len(t, r.Events, 1)
		require.Contains(t, r.Events[0].Value, "export-orders --full")
		require.EqualValues(t, 1, s.value("count_over_time("+r.Events[0].LogQL+" [1h])", start.UnixNano()+2*half*1e9))
	}
}

func TestEventIsTheLineOfItsTime(t *testing.T) {
	for _, others := range [][]float64{{300}, {300, 2200}, {1650}} {
		s := slowdown(t, 1800)
		for i, at := range others {
			s.put("ci", at, fmt.Sprintf("deployed shop v1.%d.0", i))
		}
		s.put("ci", 1790, "deployed shop v1.42.0")
		var releases []string
		for _, e := range s.rows()[0].Events {
			if e.Service == "ci" {
				releases = append(releases, fmt.Sprint((e.at-start.UnixNano())/1e9, " ", e.Value))
			}
		}
		require.Equal(t, []string{"1790 deployed shop v1.42.0"}, releases, others)
	}
}

func TestProcessIDIsNoChange(t *testing.T) {
	s := newScene(t)
	for i, format := range []string{
		"postfix/smtpd[%d]: connect from unknown", "NOTICE: child %d started", "start worker process %d",
		`{"pid":%d,"msg":"served"}`, "process=%d msg=served", "worker_pid=%d msg=served",
	} {
		for at := 0.0; at < 2*half; at += 8 {
			s.put(fmt.Sprint("forks", i), at, fmt.Sprintf(format, pick(at < half, 1000, 30000)+s.rnd.IntN(900)))
			s.put(fmt.Sprint("restarts", i), at, fmt.Sprintf(format, pick(at < 1.5*half, 812, 31877)))
		}
	}
	require.Empty(t, s.rows())
}

func TestLinesThatDifferInAnIDAreNotRare(t *testing.T) {
	s := slowdown(t, 1800)
	for i := range 12 {
		s.put("mail", float64(1790-140*i), fmt.Sprintf("INFO request %x: start sending", s.rnd.Uint64()))
	}
	events := s.rows()[0].Events
	require.Len(t, events, 1)
	require.Contains(t, events[0].Value, "export-orders")
}

func TestOtherRangeHasTheSameTrouble(t *testing.T) {
	s := slowdown(t, 700)
	rows, progress := s.compare(false)
	require.Empty(t, rows, "a range that was asked for is kept")
	require.Empty(t, progress.OtherStart)

	rows, progress = s.compare(true)
	require.Equal(t, "took", rows[0].Name)
	require.InDelta(t, 700, float64(rows[0].since-start.UnixNano())/1e9, 60)
	require.Contains(t, rows[0].Events[0].Value, "export-orders")
	require.Equal(t, nanos(0), progress.OtherStart)
	require.LessOrEqual(t, progress.OtherEnd, nanos(700))
	require.EqualValues(t, half/2+half/60, *progress.Lines)

	rows, progress = slowdown(t, -100).compare(true)
	require.Equal(t, "took", rows[0].Name)
	require.Equal(t, []string{nanos(-half), nanos(0)}, []string{progress.OtherStart, progress.OtherEnd})

	rows, progress = slowdown(t, -half-100).compare(true)
	require.Equal(t, "took", rows[0].Name)
	require.Equal(t, nanos(-3*half), progress.OtherStart)
}

func TestEarlierRangeInventsNoTrouble(t *testing.T) {
	for name, plant := range map[string]func(*scene){
		"nothing": func(*scene) {},
		"errors that come with each run of a job": func(s *scene) {
			s.every("web", 1, 800, 850, "level=error msg=locked")
			s.every("web", 1, half+800, half+850, "level=error msg=locked")
		},
	} {
		s := newScene(t)
		s.every("web", 2, 0, 2*half, served)
		s.every("web", 10, 0, 2*half, "level=error msg=declined")
		plant(s)
		rows, progress := s.compare(true)
		require.Empty(t, rows, name)
		require.Empty(t, progress.OtherStart, name)
	}
}

func TestEachServiceGetsItsOwnEarlierRange(t *testing.T) {
	s := slowdown(t, -half-100)
	s.every("mailer", 5, -3*half, half+400, "level=info msg=polled")
	s.every("shop", 2, -3*half, 2*half, served)
	s.every("shop", 3, 500, 2*half, "level=error msg=unreachable")
	// Only the range just before shows this trouble.
	s.every("cart", 2, -3*half, 2*half, served)
	s.every("cart", 3, -3*half, -100, "level=error msg=locked")
	s.every("cart", 3, half, 2*half, "level=error msg=locked")

	rows, progress := s.compare(true)
	require.Empty(t, progress.OtherStart)
	var got []string
	for _, r := range rows {
		got = append(got, r.Service+" "+r.Change+" "+r.OtherStart)
	}
	want := []string{"mailer silent ", "cart new ", "shop new " + nanos(0), "orders higher " + nanos(-3*half)}
	require.ElementsMatch(t, want, got[:min(len(got), len(want))])
	require.Less(t, slices.Index(got, want[1]), slices.Index(got, want[2]), "the newer outage stays ahead")
}

func TestKnownOutageLimitsTheLookBack(t *testing.T) {
	for line, looksBack := range map[string]bool{
		served: false, "level=error msg=declined": true, "level=info msg=done status=502": true,
	} {
		s := slowdown(t, -half-100)
		s.every("nightly", 1, -3*half, -2*half, "level=info msg=imported")
		s.every("web", 10, -3*half, 2*half, line)
		s.every("shop", 2, -3*half, 2*half, served)
		s.every("shop", 3, half+600, 2*half, "level=error msg=unreachable")
		rows, _ := s.compare(true)
		found := (&comparison{rows: rows}).troubledServices()
		require.False(t, found["nightly"], line)
		require.Equal(t, "shop", rows[0].Service, line)
		require.Equal(t, looksBack, found["orders"], line)
	}
}

func TestSilentJobHidesNoOlderSlowdown(t *testing.T) {
	s := slowdown(t, -half-100)
	s.every("mailer", 5, -3*half, half+400, "level=info msg=polled")
	rows, _ := s.compare(true)
	require.Contains(t, (&comparison{rows: rows}).troubledServices(), "orders")
}
