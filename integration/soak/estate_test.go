package soak

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

const (
	oneDay = 24 * time.Hour
	// estateBytes is the size of all lines, and estatePods the number of small streams of a day.
	estateBytes = 100e6
	estatePods  = 45
)

// estate is a month of logs of a small Kubernetes cluster: a few large streams, many small ones, pods that are replaced
// daily, and jobs.
type estate struct {
	rnd *rand.Rand
	end time.Time
	// uploads has the chunks by the time at which a running cluster would store them.
	uploads map[int64][]plannedChunk
	// times are the timestamps of all lines, sorted once they are pushed.
	times []int64
}

type plannedChunk struct {
	labels   string
	line     func() string
	from, to time.Time
	bytes    float64
	frontend bool
}

func newEstate(end time.Time) *estate {
	e := &estate{rnd: rand.New(rand.NewPCG(1, 1)), end: end, uploads: map[int64][]plannedChunk{}}
	const daily = estateBytes / monthDays
	for day := end.Add(-(monthDays + 1) * oneDay).Truncate(oneDay); day.Before(end); day = day.Add(oneDay) {
		for k := range 6 {
			at := day.Add(9*time.Hour + time.Duration(k)*10*time.Minute)
			e.addPod([]string{"frontend", "agent", "auth"}[k/2], k/2, k, at, oneDay, time.Hour, 0.7*daily/6)
		}
		for k := range estatePods {
			at := day.Add(time.Duration(k/3) * 97 * time.Minute % oneDay)
			e.addPod(fmt.Sprint("app", k/3), k/3+1, k, at, oneDay, 6*time.Hour, 0.29*daily/estatePods)
		}
		for k := range estatePods / 3 {
			at := day.Add(time.Duration(e.rnd.Int64N(int64(oneDay))))
			e.addPod(fmt.Sprint("job", k%5), k%5+1, k, at, time.Minute, time.Hour, 0.03*daily/estatePods*24*60)
		}
	}
	return e
}

// addPod plans the chunks of a pod. kind selects its namespace and the format of its lines.
func (e *estate) addPod(app string, kind, number int, from time.Time, life, chunkSpan time.Duration, daily float64) {
	labels := fmt.Sprintf(`{app=%q, cluster="prod", container=%q, namespace="ns%d", node="node%d", pod="%s-%s-%d"}`,
		app, app, kind%8, e.rnd.IntN(20), app, from.Format("0102"), number)
	line := []func() string{func() string { return e.request(e.id(), "") }, e.plain, e.logfmt}[kind%3]
	earliest := func(times ...time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }
	end := earliest(from.Add(life), e.end)
	if first := e.end.Add(time.Hour - monthDays*oneDay); from.Before(first) {
		from = first
	}
	for from.Before(end) {
		to := earliest(end, from.Add(chunkSpan), from.Truncate(oneDay).Add(oneDay))
		// The last day is uploaded each quarter of an hour. For the others it makes no difference after compaction.
		every := 6 * time.Hour
		if to.After(e.end.Truncate(oneDay)) {
			every = 15 * time.Minute
		}
		upload := to.Add(-1).Truncate(every).UnixNano()
		e.uploads[upload] = append(e.uploads[upload], plannedChunk{
			labels:   labels,
			line:     line,
			from:     from,
			to:       to,
			bytes:    daily * to.Sub(from).Hours() / 24,
			frontend: app == "frontend",
		})
		from = to
	}
}

func (e *estate) id() string {
	x := fmt.Sprintf("%016x%016x", e.rnd.Uint64(), e.rnd.Uint64())
	return x[:8] + "-" + x[8:12] + "-" + x[12:16] + "-" + x[16:20] + "-" + x[20:]
}

// mostly returns the usual value, and now and then one of the others.
func (e *estate) mostly(usual string, others ...string) string {
	if i := e.rnd.IntN(20); i < len(others) {
		return others[i]
	}
	return usual
}

func (e *estate) request(id, method string) string {
	if method == "" {
		method = []string{"GET", "GET", "POST"}[e.rnd.IntN(3)]
	}
	return fmt.Sprintf(`{"http.req.id":%q,"http.req.method":%q,"http.req.path":"/product/%d","http.resp.bytes":%d,`+
		`"http.resp.status":%s,"http.resp.took_ms":%d,"message":"request complete","severity":"debug"}`,
		id, method, e.rnd.IntN(9), e.rnd.IntN(9000), e.mostly("200", "302", "302", "500"), int(20*e.rnd.ExpFloat64()))
}

func (e *estate) logfmt() string {
	return fmt.Sprintf(`level=%s caller=sync.go:%d msg="reconciled the object, and nothing has changed since the last `+
		`time" object=default/item-%d took=%dms`,
		e.mostly("info", "warn", "error"), 37*e.rnd.IntN(5), e.rnd.IntN(50), e.rnd.IntN(200))
}

func (e *estate) plain() string {
	return fmt.Sprintf(`%s worker.queue [req-%s] Lock "pool-%d" released after %.3fs, inner `+
		`/usr/lib/python3/site-packages/worker/lockutils.py:282`,
		e.mostly("DEBUG", "INFO", "INFO", "ERROR", "ERROR"), e.id(), e.rnd.IntN(8), e.rnd.Float64())
}

// push pushes each chunk whole, and flushes after each upload. One line has the ID presentNeedle, and one the method
// PATCH.
func (e *estate) push(t *testing.T, c *harness.Cluster) {
	t.Helper()
	needles := map[int]string{24: e.request(presentNeedle, ""), 18: e.request(e.id(), "PATCH")} // by their age in days
	for n, upload := range slices.Sorted(maps.Keys(e.uploads)) {
		var streams []wire.PushStream
		for _, chunk := range e.uploads[upload] {
			var lines []string
			if age := int(e.end.Sub(chunk.from) / oneDay); chunk.frontend && needles[age] != "" {
				lines = append(lines, needles[age])
				delete(needles, age)
			}
			for left := chunk.bytes; left > 0; left -= float64(len(lines[len(lines)-1])) {
				lines = append(lines, chunk.line())
			}
			times := make([]int64, len(lines))
			for i := range times {
				times[i] = chunk.from.UnixNano() + e.rnd.Int64N(int64(chunk.to.Sub(chunk.from)))
			}
			slices.Sort(times)
			e.times = append(e.times, times...)

			stream := wire.PushStream{Labels: chunk.labels}
			for i, line := range lines {
				stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: times[i], Line: []byte(line)})
			}
			streams = append(streams, stream)
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, c.Members[n%len(c.Members)].URL, streams))
		require.Eventually(t, func() bool {
			c.Flush()
			time.Sleep(50 * time.Millisecond)
			return c.Metric("loki_ingester_memory_chunks")+c.Metric("logstore_index_files_not_uploaded") == 0
		}, time.Minute, time.Millisecond)
	}
	slices.Sort(e.times)
}

// linesOfLast returns the number of lines in a time before the end.
func (e *estate) linesOfLast(d time.Duration) int {
	i, _ := slices.BinarySearch(e.times, e.end.Add(-d).UnixNano()+1)
	return len(e.times) - i
}
