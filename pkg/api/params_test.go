package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

func TestParseTime(t *testing.T) {
	f := func(s string, want int64) {
		t.Helper()
		got, err := parseTime(s)
		require.NoError(t, err, s)
		require.Equal(t, want, got, s)
	}
	f("1768867200", 1768867200e9)
	f("0", 0)
	f("1768867200.25", 1768867200_250e6)
	f("1768867200.0004", 1768867200e9)
	f("1768867200000000001", 1768867200000000001)
	f("+1768867200", 1768867200e9)
	f("1768867200123", 1768867200_123e6)
	f("1768867200123.25", 1768867200_123e6)
	f("1.768867200123e12", 1768867200_123e6)
	f("1768867200123456", 1768867200_123456e3)
	f("1768867200123456.0", 1768867200_123456e3)
	f("1.7e18", 1700000000e9)
	f("0000001768867200123", 1768867200123)
	f("4000000000", 4000000000e9)
	f("2026-01-20T00:00:00Z", 1768867200e9)
	f("2026-01-20T02:30:00.5+02:00", 1768869000_500e6)
	for _, bad := range []string{"noon", "2026-01-20", "1e3x", "", "1.2.3"} {
		_, err := parseTime(bad)
		require.Error(t, err, bad)
	}
}

func TestEvaluationTime(t *testing.T) {
	a := &API{deps: Deps{Now: func() time.Time { return time.Unix(7, 0) }}}
	f := func(s string, want int64) {
		t.Helper()
		p := a.params(&http.Request{Form: url.Values{"time": {s}}})
		require.Equal(t, want, p.time("time", p.now), s)
		require.NoError(t, p.err, s)
	}
	f("", 7e9)
	f("1768867200", 1768867200e9)
	f("1768867200123", 1768867200_123e6)
	f("1768867200123456", 1768867200_123456e3)
	f("1768867200123456789", 1768867200_123456789)
	f("17688672001", 17688672001)
	f("9999999999999", latest) // in the year 2286
	f("9999999999999990", latest)
	f("1768867200.25", 1768867200_250e6)
	f("2026-01-20T00:00:00Z", 1768867200e9)
}

func TestDuration(t *testing.T) {
	f := func(s string, want time.Duration) {
		t.Helper()
		p := &params{form: url.Values{"step": {s}}}
		require.Equal(t, want, p.duration("step", 0), s)
		require.NoError(t, p.err, s)
	}
	f("1", time.Second)
	f("0.25", 250*time.Millisecond)
	f("1e2", 100*time.Second)
	f("5m", 5*time.Minute)
	f("1h30m", 90*time.Minute)
	f("15000ms", 15*time.Second)
	for _, bad := range []string{"fast", "5 m", "NaN", "1e300"} {
		p := &params{form: url.Values{"step": {bad}}}
		p.duration("step", 0)
		require.Error(t, p.err, bad)
	}
}

func TestRangeParams(t *testing.T) {
	now := time.Unix(1768867200, 0)
	a := &API{deps: Deps{Now: func() time.Time { return now }}}
	f := func(params, wantErr string, check func(start, end int64, step time.Duration)) {
		t.Helper()
		form, err := url.ParseQuery(params)
		require.NoError(t, err)
		p, err := a.rangeParams(&http.Request{Form: form})
		if wantErr != "" {
			require.ErrorContains(t, err, wantErr)
			return
		}
		require.NoError(t, err)
		lines := p.(engine.LogRequest)
		check(lines.Start, lines.End, lines.Step)
	}
	q := `query={a="b"}&`
	f(q, "", func(start, end int64, step time.Duration) {
		require.Equal(t, now.UnixNano(), end)
		require.Equal(t, now.Add(-time.Hour).UnixNano(), start)
		require.Equal(t, 14*time.Second, step)
	})
	f(q+"since=20m&end=1768863600", "", func(start, end int64, _ time.Duration) {
		require.EqualValues(t, 1768863600e9, end)
		require.EqualValues(t, 1768862400e9, start)
	})
	f(q+"end=1768870800", "", func(start, _ int64, _ time.Duration) {
		require.Equal(t, now.Add(-time.Hour).UnixNano(), start, "start counts from the earlier of end and now")
	})
	f(q+"start=5&end=5", "", func(start, end int64, _ time.Duration) { require.Equal(t, start+1, end) })
	f(q+"start=6&end=5", "end timestamp must not be before or equal to start time", nil)
	f(q+"start=x", "could not parse 'start' parameter", nil)
	f(q+"since=x", "could not parse 'since' parameter", nil)
	f(q+"limit=0", "limit must be a positive value", nil)
	f(q+"limit=many", "limit", nil)
	f(q+"direction=up", "invalid direction 'up'", nil)
	f(q+"step=0", "zero or negative query resolution", nil)
	f(q+"step=0.1", "exceeded maximum resolution of 11,000 points", nil)
	f(q+"interval=-1", "interval must be >= 0", nil)
	f("query={a=", "parse error", nil)
	f("", "parse error", nil)
}

func TestDirection(t *testing.T) {
	for s, want := range map[string]model.Direction{"": model.Backward, "FORWARD": model.Forward, "Backward": model.Backward} {
		p := &params{form: url.Values{"direction": {s}}}
		require.Equal(t, want, p.direction())
		require.NoError(t, p.err)
	}
}

func TestSeriesInterval(t *testing.T) {
	a := &API{deps: Deps{Now: time.Now}}
	f := func(start, end string, want model.Interval) {
		t.Helper()
		p := a.params(&http.Request{Form: url.Values{"start": {start}, "end": {end}}})
		require.Equal(t, want, p.seriesInterval())
		require.NoError(t, p.err)
	}
	const day = 1768089600e9
	f("1768003200000000000", "1768089599999999999", model.Interval{Start: 1768003200e9, End: day + 1})
	f("1768003200000000000", "1768089600000000000", model.Interval{Start: 1768003200e9, End: day + 1})
	f("1768089600000000000", "1768089600000000001", model.Interval{Start: day, End: day + 1e6 + 1})
	f("1768089600000000000", "1768089600000000000", model.Interval{Start: day, End: day + 1})
}

// TestLookBack checks the default start: six hours ago for labels and series, one hour for everything else.
func TestLookBack(t *testing.T) {
	now := time.Unix(1768089600, 0)
	a := &API{deps: Deps{Now: func() time.Time { return now }}}
	f := func(ask func(*params) model.Interval, want time.Duration) {
		t.Helper()
		for form, back := range map[string]time.Duration{"": want, "since=2h": 2 * time.Hour, "start=1768003200": 24 * time.Hour} {
			values, err := url.ParseQuery(form)
			require.NoError(t, err)
			p := a.params(&http.Request{Form: values})
			require.Equal(t, now.Add(-back).UnixNano(), ask(p).Start, form)
			require.NoError(t, p.err)
		}
	}
	f((*params).seriesInterval, 6*time.Hour)
	f(func(p *params) model.Interval { return p.interval(labelsSince) }, 6*time.Hour)
	f(func(p *params) model.Interval { return p.interval(defaultSince) }, time.Hour)
}

// TestTimesOfAllNumbers sends times at the limits of their types: those that overflow are refused, as are too many
// points, and every accepted interval can be extended by a window.
func TestTimesOfAllNumbers(t *testing.T) {
	a := &API{deps: Deps{Now: time.Now, Querier: noVolumes{}}}
	ask := func(path, start, end, step string) error {
		form := url.Values{"query": {`{a="b"}`}, "start": {start}, "end": {end}}
		if step != "" {
			form.Set("step", step)
		}
		r := &http.Request{Form: form}
		handlers := map[string]func() error{
			"query_range":     func() error { _, err := a.rangeParams(r); return err },
			"labels":          func() error { _, err := a.labelRequest(r); return err },
			"series":          func() error { p := a.params(r); p.seriesInterval(); return p.err },
			"detected_fields": func() error { _, _, _, err := a.fieldParams(r); return err },
			"volume_range":    func() error { return a.volumeRange(httptest.NewRecorder(), r) },
			"patterns":        func() error { _, err := a.patternRequest(r); return err },
		}
		return handlers[path]()
	}
	for _, path := range []string{"query_range", "labels", "series", "detected_fields", "volume_range", "patterns"} {
		for _, step := range []string{"", "60", "9223372036"} {
			err := ask(path, "-9000000000000000000", "9000000000000000000", step)
			require.ErrorContains(t, err, "the query time range is too long", path)
		}
		require.NoError(t, ask(path, "9223372036854775000", "9223372036854775807", "60"), path)
		require.NoError(t, ask(path, "-9223372036854775808", "-9223372036854775000", "60"), path)
		require.NoError(t, ask(path, "9999999999", "9999-12-31T00:00:00Z", "60"), path)
	}
	for _, path := range []string{"query_range", "detected_fields", "volume_range", "patterns"} {
		require.ErrorContains(t, ask(path, "0", "9223372036854775807", "60"), "exceeded maximum resolution", path)
	}
	for _, text := range []string{"9999999999", "-999999999", "99999999999999999999.5", "-9e30.", "9999-12-31T00:00:00Z", "0001-01-01T00:00:00Z"} {
		p := &params{form: url.Values{"time": {text}}}
		if at := p.time("time", 0); p.err == nil {
			require.Equal(t, text[0] == '9', at > 0, text)
			require.True(t, at >= earliest && at <= latest, text)
		}
	}
}

// noVolumes is a querier of an empty store.
type noVolumes struct{ Querier }

func (noVolumes) Volume(context.Context, querier.VolumeRequest) ([]querier.Volume, error) {
	return nil, nil
}

// TestDeletesOfAllTimes checks that delete requests are refused if their times or max_interval are out of range.
func TestDeletesOfAllTimes(t *testing.T) {
	a := &API{deps: Deps{Now: func() time.Time { return time.Unix(1768867200, 0) }}}
	ask := func(start, end, most string) error {
		_, _, err := a.deleteParams(url.Values{"query": {`{a="b"}`}, "start": {start}, "end": {end}, "max_interval": {most}})
		return err
	}
	require.NoError(t, ask("0000000000", "1768867200", "24h"))
	require.ErrorContains(t, ask("0000000000", "1768867200", "1s"), "max_interval is too short")
	require.ErrorContains(t, ask("0001-01-01T00:00:00Z", "1768867200", ""), "invalid start time")
	require.ErrorContains(t, ask("0000000000", "9999999999", ""), "invalid end time")
}
