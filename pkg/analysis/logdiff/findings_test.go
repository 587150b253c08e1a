package logdiff

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const served, rotated = "level=info msg=served", "level=info msg=rotated"

func TestServiceThatStopped(t *testing.T) {
	for name, c := range map[string]struct{ step, until float64 }{
		"before this time":   {1, half},
		"within this time":   {1, 1.7 * half},
		"rare but regular":   {150, half},
		"in the time before": {1, 0.6 * half},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.every("web", 1, 0, 2*half, served)
			s.every("cron", c.step, 0, c.until, rotated)
			r := s.requireRows("cron silent service_name=cron")[0]
			require.True(t, r.Whole)
			stop := start.Add(time.Duration(max(half, c.until)) * time.Second)
			require.WithinDuration(t, stop, time.Unix(0, r.since), 2*time.Second)
		})
	}
}

func TestSteadyServicesAreQuiet(t *testing.T) {
	s := newScene(t)
	s.every("web", 1, 0, 2*half, served)
	s.every("cron", 10, 0, 2*half, rotated)
	s.every("backup", 600, 0, 2*half, rotated)
	s.every("batch", 0.1, 100, 130, rotated) // A job that ran once has not fallen silent.
	s.requireRows()
}

// Among many rare patterns and values, some come and go by chance.
func TestLongTailIsQuiet(t *testing.T) {
	s := newScene(t)
	name := func(n int) string { return fmt.Sprintf("%c%cx", 'g'+n%20, 'g'+n/20) }
	for service := range 4 {
		for range 3000 {
			n := int(300 * s.rnd.Float64() * s.rnd.Float64() * s.rnd.Float64())
			line := fmt.Sprintf("level=info msg=%s customer=%s", name(n), name(s.rnd.IntN(200)))
			s.put(name(service), s.rnd.Float64()*2*half, line)
		}
	}
	s.requireRows()
}

func TestLinesThatOnlyLostShareAreNoRows(t *testing.T) {
	s := newScene(t)
	s.every("pay", 2, 0, 2*half, `level=info msg="charge captured"`)
	s.every("pay", 20, 0, half, `level=error msg="checkout failed"`)
	s.every("pay", 0.5, half, 2*half, `level=error msg="checkout failed"`)
	r := s.requireRows("pay more =checkout failed")[0]
	require.InDelta(t, 2, r.Rate, 1e-9)
	require.InDelta(t, 60, r.Expected, 1e-9)
}

func TestTraffic(t *testing.T) {
	traffic := func(factors ...float64) *scene {
		s := newScene(t)
		for i, factor := range factors {
			for _, line := range []string{served, rotated} {
				s.every(fmt.Sprint("web", i), 4, 0, half, line)
				s.every(fmt.Sprint("web", i), 4/factor, half, 2*half, line)
			}
		}
		return s
	}
	traffic(3, 3, 3).requireRows(" more =")
	traffic(1, 0.2, 1).requireRows("web1 less service_name=web1")
	traffic(1.3, 1.2, 0.9).requireRows()
}

func TestPatternsThatStopTogetherAreOneRow(t *testing.T) {
	s := newScene(t)
	s.every("web", 1, 0, 2*half, served)
	s.every("web", 30, 0, 1.5*half, `level=info msg="export started"`)
	s.every("web", 30, 1, 1.5*half, `level=info msg="export finished"`)
	rows := s.rows()
	require.Len(t, rows, 1)
	require.Equal(t, changeGone, rows[0].Change)
	got := []string{rows[0].Value, rows[0].Also[0].Value}
	require.ElementsMatch(t, []string{"export started", "export finished"}, got)
}

func TestSingleNewLines(t *testing.T) {
	f := func(usual, once, want string) {
		t.Helper()
		s := newScene(t)
		s.every("web", 2, 0, 2*half, usual)
		s.put("web", 1500, once)
		require.EqualValues(t, 1, s.requireRows(want)[0].Lines)
	}
	f(served, `level=info msg="flag fast_checkout is on"`, "web new =flag fast_checkout is on")
	f(served, `level=info msg="switched to the replica"`, "web new =switched to the replica")
	f(served+" version=3.15.2", served+" version=3.16.0", "web new version=3.16.0")
	f(served+" zone=a", served+" zone=b", "web new zone=b")
	f("08:00:00 INFO running version 3.15.2", "08:00:00 INFO running version 3.16.0", "web new version=3.16.0")
}

func TestLineThatComesNowAndThenIsNoRow(t *testing.T) {
	s := newScene(t)
	s.every("web", 2, 0, 2*half, served)
	s.put("web", -3000, `level=info msg="index rebuilt" by=ann`)
	s.put("web", 1500, `level=info msg="index rebuilt" by=ben`)
	s.put("web", 1900, `level=info msg="switched to the replica"`)
	s.requireRows("web new =switched to the replica")
}

func TestNewLevelAndNewError(t *testing.T) {
	f := func(before, after, want string) *Row {
		t.Helper()
		s := newScene(t)
		s.every("web", 1, 0, 2*half, served)
		s.every("web", 20, 0, 2*half, before)
		s.every("web", 300, half, 2*half, after)
		return s.requireRows(want)[0]
	}
	r := f(`level=warn msg="call failed"`, `level=error msg="call failed"`, "web level =call failed")
	require.Equal(t, []string{"error", "warn"}, []string{r.Level, r.OtherLevel})
	r = f(`level=error msg="call failed" error="card 12 is refused"`,
		`level=error msg="call failed" error="no route to 10.0.0.1"`, "web new =call failed")
	require.Equal(t, []string{"error=no route to 10.0.0.1"}, r.With)
	r = f("08:00:00 ERROR call failed\njava.io.IOException: a\n\tat b",
		"08:00:00 ERROR call failed\njava.lang.NullPointerException\n\tat b", "web new =call failed")
	require.Equal(t, []string{"exception=java.lang.NullPointerException"}, r.With)
}

func TestErrorsNameAValueThatHalfOfTheOtherLinesHave(t *testing.T) {
	s := newScene(t)
	const line = `level=%s msg="%s" gateway=%s region=%s`
	for i := range 2 * half {
		gateway, region := pick(i%2 == 0, "stripe", "adyen"), pick(i%5 == 0, "eu", "us")
		s.put("pay", float64(i), fmt.Sprintf(line, "info", "charged", gateway, region))
	}
	for i := range 72 {
		gateway := pick(i%24 == 0, "adyen", "stripe")
		s.put("pay", float64(half+i*16), fmt.Sprintf(line, "error", "upstream timeout", gateway, "eu"))
	}
	require.Equal(t, []string{"gateway=adyen"}, s.rows()[0].With)
}

func TestOneRowForAField(t *testing.T) {
	s := newScene(t)
	s.each("web", 1, 0, 2*half, func(now bool) string {
		return fmt.Sprint(served, " attempt=", pick(now, 1, 1+s.rnd.IntN(9)))
	})
	rows := s.rows()
	require.Len(t, rows, 1)
	require.Equal(t, "attempt", rows[0].Name)
	require.Equal(t, 8, rows[0].AlsoCount)
}

func TestFieldsOfTheHeader(t *testing.T) {
	s := newScene(t)
	for _, host := range []string{"db1", "db10", "db2"} {
		s.every("syslog", 3, 0, pick(host == "db1", 2.0*half, half), "Mar 14 08:00:00 "+host+" ntpd[7]: clock is set")
	}
	s.requireRows("syslog gone host=db1")
}

func TestNumbersInPlainText(t *testing.T) {
	f := func(format, want, unit string) {
		t.Helper()
		s := newScene(t)
		s.each("web", 4, 0, 2*half, func(now bool) string {
			s.count++
			return fmt.Sprintf("08:00:00 INFO job %d on port %d: "+format, s.count, 3000+s.count,
				pick(now, 1, 8)*(20+s.rnd.IntN(50)))
		})
		r := s.rows()
		require.Len(t, r, 1, format)
		require.Equal(t, []string{changeHigher, want, unit}, []string{r[0].Change, r[0].Name, r[0].Unit})
	}
	f("query took %dms", "took", "s")
	f("query took %d ms", "took", "s")
	f("done in %d.5 seconds.", "duration", "s")
	f("done (%d milliseconds)", "done", "s")
	f("wrote %d bytes", "wrote", "B")
	f("heap is %d MiB", "size", "B")
	f("queue length: %d", "length", "")
	f("done size=%dKB", "size", "B")
}

func TestAccessLogs(t *testing.T) {
	for _, format := range []string{
		`10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET %[1]s?q=%[4]d HTTP/1.1" %[2]d 512 "-" "curl/8.1 1.5" 0.%03[3]d`,
		`10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET %[1]s HTTP/1.1" %[2]d 512 "-" "-" %[4]d "web" %[3]dms`,
		`[2026-03-14T08:00:00.1Z] "GET %[1]s HTTP/1.1" %[2]d - 0 91 %[3]d - "-" "curl" "%[4]d"`,
		`lb[7]: 10.0.0.1:%[4]d [14/Mar/2026:08:00:00.1] in be/s 0/0/1/2/%[3]d %[2]d 5 - - "GET %[1]s HTTP/1.1"`,
		`[GIN] 2026/03/14 - 08:00:00 | %[2]d |   %[3]dms |  10.0.0.%[4]d | GET   "%[1]s"`,
	} {
		s := newScene(t)
		s.each("edge", 2, 0, 2*half, func(now bool) string {
			path, status, took := "/search", 200, 10+s.rnd.IntN(40)
			switch n := s.rnd.IntN(10); {
			case n < 3:
				path, status = fmt.Sprint("/orders/", s.rnd.IntN(1e6)), pick(now, 200, 502)
			case n < 4:
				path, took = "/cart", pick(now, took, 10*took)
			}
			return fmt.Sprintf(format, path, status, took, s.rnd.IntN(200))
		})
		rows := s.requireRows("edge new status=502", "edge higher duration=")
		require.Equal(t, []string{"path=/orders/<_>"}, rows[0].With, format)
		require.Equal(t, []string{"path=/cart"}, rows[1].With, format)
	}
}

func TestPathThatStopped(t *testing.T) {
	s := newScene(t)
	s.every("edge", 1, 0, 2*half, `10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /orders HTTP/1.1" 200 5`)
	s.every("edge", 5, 0, half, `10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /orders/17?a=b HTTP/1.1" 200 5`)
	s.requireRows("edge gone path=/orders/<_>")
}

// A service answers late. It writes the same lines as before, and so do its callers.
func TestSlowStepsOfTraces(t *testing.T) {
	s := newScene(t)
	for i := range 2 * half / 4 {
		at, caller := float64(4*i), []string{"web", "app"}[i%2]
		delay := pick(at >= half, 0.002, 0.8)
		line := fmt.Sprintf("%s trace_id=%016x", served, s.rnd.Uint64())
		for _, service := range []string{caller, "auth", caller, "stock", caller} {
			s.put(service, at, line)
			at += 0.001*s.rnd.Float64() + pick(service == "stock", 0.002, delay)
		}
	}
	r := s.requireRows("stock higher " + stepBetween + "=")[0]
	require.InDelta(t, 0.8, r.Now, 0.01)
}

// Beside a service of which only a sample is read, a small service is read completely.
func TestSmallServiceBesideALargeOne(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency")
	}
	s := newScene(t)
	s.every("web", 0.02, 0, 2*half, "served")
	s.every("cron", 100, 3, half, rotated)
	s.every("auth", 10, 3, 2*half, served)
	s.put("auth", 1501, `level=info msg="switched to the replica"`)
	s.requireRows("cron silent service_name=cron", "auth new =switched to the replica")
}

// A service that often writes single lines of new kinds does so again. Only a new kind with many lines is news.
func TestRoutineNoveltyIsOneRow(t *testing.T) {
	s := newScene(t)
	for _, service := range []string{"laptop", "phone"} {
		s.every(service, 2, 0, 2*half, served)
		for i := range 20 {
			s.put(service, float64(7+i*half/10), fmt.Sprintf("level=error msg=lost%c%s", 'g'+i, service))
		}
	}
	s.every("phone", 30, 1.5*half, 2*half, `level=error msg="disk is full"`)
	rows := s.requireRows("phone new =disk is full", "phone new =lostqphone")
	require.Equal(t, 19, rows[1].AlsoCount)
}

// The slowest tenth of the requests is as before, but the others are slower.
func TestMedian(t *testing.T) {
	s := newScene(t)
	s.each("web", 2, 0, 2*half, func(now bool) string {
		took := pick(s.rnd.IntN(10) == 0, pick(now, 10, 100), 5000) + s.rnd.IntN(10)
		return fmt.Sprintf("%s took=%dms", served, took)
	})
	require.InDelta(t, 0.105, s.requireRows("web higher took=")[0].Median, 0.005)
}

func TestPythonExceptionIsInTheRow(t *testing.T) {
	const trace = "Traceback (most recent call last):\n  File \"app.py\", line 7, in pay\n" +
		"    a[k]\nKeyError: 'postal_code'\n"
	for _, line := range []string{
		"2026-03-14 08:00:00,123 ERROR charge failed\n" + trace,
		fmt.Sprintf(`{"level":"ERROR ","msg":"charge failed","exc_info":%q}`, trace),
	} {
		s := newScene(t)
		s.every("pay", 2, 0, 2*half, served)
		s.every("pay", 20, half, 2*half, line)
		require.Contains(t, s.requireRows("pay new =charge failed")[0].With[0], "=KeyError: 'postal_code'")
	}
}

func TestOneMeasurementInTwoFieldsIsOneRow(t *testing.T) {
	s := newScene(t)
	s.each("edge", 2, 0, 2*half, func(now bool) string {
		const format = `10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /cart HTTP/1.1" 200 512 "-" "curl" rt=0.%03d`
		return fmt.Sprintf(format, pick(now, 1, 10)*(10+s.rnd.IntN(40)))
	})
	s.requireRows("edge higher duration=")
}

// New warnings are routine in this service, but errors are not.
func TestFirstErrorsOfAServiceAreNoRoutine(t *testing.T) {
	s := newScene(t)
	s.every("laptop", 2, 0, 2*half, served)
	for i := range 20 {
		s.put("laptop", float64(7+i*half/10), fmt.Sprintf("level=warn msg=lost%cx", 'g'+i))
	}
	s.put("laptop", 2000, `level=error msg="disk is full"`)
	rows := s.rows()
	require.Len(t, rows, 2)
	require.Zero(t, rows[slices.IndexFunc(rows, (*Row).isError)].AlsoCount)
}
