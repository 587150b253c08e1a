package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// judgedPush is a push whose lines contain its number.
type judgedPush struct {
	n     int
	app   string
	stamp time.Time
	begun time.Time
	acked time.Time // zero if it was not acknowledged
}

const linesOfPush = 4

// judgedLimit is the limit of the log queries of a Judge.
const judgedLimit = 5000

// Judge pushes to all members and queries all of them continuously. Lines that were acknowledged before a query must be
// in its result, once, or the result must have a warning that lines may be missing.
type Judge struct {
	C      *Cluster
	Stop   func()
	done   sync.WaitGroup
	Off    []atomic.Bool // members that are dead or frozen: their results are not checked
	Client *http.Client

	mu      sync.Mutex
	pushes  []*judgedPush
	wrong   []string
	answers map[string]int
	slowest time.Duration
}

// StartJudge starts a judge with so many pushing clients.
func StartJudge(c *Cluster, clients int) *Judge {
	j := &Judge{
		C: c, Off: make([]atomic.Bool, len(c.Members)), answers: map[string]int{},
		Client: &http.Client{Timeout: 15 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 16}},
	}
	ctx, cancel := context.WithCancel(context.Background())
	j.Stop = func() { cancel(); j.done.Wait() }
	c.T.Cleanup(j.Stop)
	for i := range clients {
		j.done.Go(func() { j.push(ctx, i) })
	}
	for i := range c.Members {
		j.done.Go(func() { j.read(ctx, i) })
	}
	return j
}

// push is a client that retries a failed push on the next member.
func (j *Judge) push(ctx context.Context, turn int) {
	for ; ctx.Err() == nil; turn++ {
		j.mu.Lock()
		p := &judgedPush{n: len(j.pushes), stamp: time.Now(), begun: time.Now()}
		p.app = "app" + strconv.Itoa(p.n/200)
		j.pushes = append(j.pushes, p)
		j.mu.Unlock()
		s := wire.PushStream{Labels: fmt.Sprintf(`{job="judge", app="%s", client="%d"}`, p.app, turn%3)}
		for k := range linesOfPush {
			s.Entries = append(s.Entries, wire.PushEntry{Timestamp: p.stamp.UnixNano() + int64(k), Line: fmt.Appendf(nil, "id=%d/%d", p.n, k)})
		}
		for try := range 10 {
			i := (turn + try) % j.C.writers()
			call, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			err := PushProto(call, j.Client, j.C.Members[i].URL, []wire.PushStream{s})
			cancel()
			if err == nil {
				j.mu.Lock()
				p.acked = time.Now()
				j.mu.Unlock()
				break
			}
			if !j.Off[i].Load() && strings.HasPrefix(err.Error(), "status ") {
				j.count("pushes refused")
			}
			time.Sleep(50 * time.Millisecond)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (j *Judge) count(what string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.answers[what]++
}

// Number returns how often something was counted since the last verdict.
func (j *Judge) Number(what string) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.answers[what]
}

// read queries one member continuously.
func (j *Judge) read(ctx context.Context, i int) {
	for n := 0; ctx.Err() == nil; n++ {
		if j.Off[i].Load() {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		from := time.Now().Add(-time.Duration(1+rand.IntN(40)) * time.Second)
		begin := time.Now()
		missing, warning, err := j.Ask(j.C.Members[i], n%4, from)
		took := time.Since(begin)
		if warning != "" {
			j.count(warning)
		}
		switch {
		case j.Off[i].Load():
		case err != nil:
			j.count("questions failed")
			j.C.T.Logf("loki-%d: %v after %s", i+1, err, took.Round(time.Millisecond))
		case missing == "":
			j.count(map[bool]string{false: "right", true: "right, with a warning"}[warning != ""])
		case warning != "" && !strings.HasPrefix(missing, twice):
			j.count("wrong, with a warning")
		default:
			j.mu.Lock()
			j.wrong = append(j.wrong, fmt.Sprintf("%s loki-%d: %s", begin.Format(time.TimeOnly), i+1, missing))
			j.mu.Unlock()
		}
		j.mu.Lock()
		if err == nil && !j.Off[i].Load() {
			j.slowest = max(j.slowest, took)
		}
		j.mu.Unlock()
		time.Sleep(50 * time.Millisecond)
	}
}

// twice is the prefix of errors about duplicate lines. No warning excuses them.
const twice = "lines more than once"

var numberedLine = regexp.MustCompile(`"id=(\d+)/\d+"`)

// Ask queries lines, their number, series or label values since a time. It returns what is wrong with the result, and
// the warnings of the response.
func (j *Judge) Ask(p *Process, kind int, from time.Time) (wrong, warning string, err error) {
	ns := func(t time.Time) string { return strconv.FormatInt(t.UnixNano(), 10) }
	begin := time.Now()
	to := begin.Add(time.Second)
	path, params := "query_range", url.Values{"query": {`{job="judge"}`}, "start": {ns(from)}, "end": {ns(to)}, "limit": {strconv.Itoa(judgedLimit)}}
	switch kind {
	case 1:
		path = "query"
		params = url.Values{"query": {fmt.Sprintf(`sum(count_over_time({job="judge"}[%dns]))`, to.Sub(from))}, "time": {ns(to)}}
	case 2:
		path = "series"
		params = url.Values{"match[]": {`{job="judge"}`}, "start": {ns(from)}, "end": {ns(to)}}
	case 3:
		path = "label/app/values"
		params = url.Values{"query": {`{job="judge"}`}, "start": {ns(from)}, "end": {ns(to)}}
	}
	resp, err := j.Client.Get(p.URL + "/loki/api/v1/" + path + "?" + params.Encode())
	if err != nil {
		return "", "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return "", "", fmt.Errorf("%s: status %d: %.300s (%w)", path, resp.StatusCode, body, err)
	}
	var answer struct{ Warnings []string }
	if err := json.Unmarshal(body, &answer); err != nil {
		return "", "", err
	}
	return j.compare(path, string(body), from, begin), strings.Join(answer.Warnings, "; "), nil
}

// compare checks a result against the pushes since a time, of which those acknowledged before another time are
// required.
func (j *Judge) compare(path, body string, from, before time.Time) string {
	j.mu.Lock()
	defer j.mu.Unlock()
	var must []*judgedPush
	most := 0
	for _, p := range slices.Backward(j.pushes) {
		if p.stamp.Before(from) {
			break
		}
		most += linesOfPush
		if !p.acked.IsZero() && p.acked.Before(before) {
			must = append(must, p)
		}
	}
	switch path {
	case "query":
		var answer struct {
			Data struct{ Result []struct{ Value [2]any } }
		}
		if err := json.Unmarshal([]byte(body), &answer); err != nil {
			return err.Error()
		}
		n := 0
		if len(answer.Data.Result) > 0 {
			n, _ = strconv.Atoi(fmt.Sprint(answer.Data.Result[0].Value[1]))
		}
		if n > most {
			return fmt.Sprintf("%s: %d lines counted, not %d to %d", twice, n, linesOfPush*len(must), most)
		}
		if n < linesOfPush*len(must) {
			return fmt.Sprintf("%d lines counted, not %d to %d", n, linesOfPush*len(must), most)
		}
	case "query_range":
		seen := map[int]int{}
		found := numberedLine.FindAllStringSubmatch(body, -1)
		for _, m := range found {
			n, _ := strconv.Atoi(m[1])
			seen[n]++
		}
		if len(found) == judgedLimit { // The limit has cut off the oldest lines. Later pushes have higher numbers.
			oldest := slices.Min(slices.Collect(maps.Keys(seen)))
			must = slices.DeleteFunc(must, func(p *judgedPush) bool { return p.n <= oldest })
		}
		for n, lines := range seen {
			if lines > linesOfPush {
				return fmt.Sprintf("%s: push %d has %d lines of %d", twice, n, lines, linesOfPush)
			}
		}
		for _, p := range must {
			if seen[p.n] != linesOfPush {
				return fmt.Sprintf("push %d, acknowledged %s before, has %d lines of %d", p.n, before.Sub(p.acked).Round(time.Millisecond), seen[p.n], linesOfPush)
			}
		}
	default:
		for _, p := range must {
			if !strings.Contains(body, `"`+p.app+`"`) {
				return fmt.Sprintf("%s lacks %s", path, p.app)
			}
		}
	}
	return ""
}

// Verdict logs and resets the counts since the last call. It fails the test if a result was wrong and had no warning,
// or if a query failed and mayFail is false.
func (j *Judge) Verdict(t *testing.T, what string, mayFail bool) {
	t.Helper()
	j.mu.Lock()
	defer j.mu.Unlock()
	t.Logf("%s: %v, %d silently wrong, slowest answer %s", what, j.answers, len(j.wrong), j.slowest.Round(time.Millisecond))
	require.Empty(t, j.wrong, what)
	require.Zero(t, j.answers["pushes refused"], what)
	if !mayFail {
		require.Zero(t, j.answers["questions failed"], what)
	}
	require.NotZero(t, j.answers["right"]+j.answers["right, with a warning"], what)
	j.answers, j.slowest = map[string]int{}, 0
}

// writers returns the number of members that take pushes. Readers must come after them in Members.
func (c *Cluster) writers() int {
	isReader := func(p *Process) bool { return slices.Contains(p.Args, "-target=read") }
	if i := slices.IndexFunc(c.Members, isReader); i >= 0 {
		return i
	}
	return len(c.Members)
}

func (j *Judge) Kill(i int) { j.Off[i].Store(true); j.C.Members[i].Kill() }

func (j *Judge) Revive(i int) {
	j.C.Members[i].Start()
	j.C.WaitRing(j.C.writers())
	j.Off[i].Store(false)
}

func (j *Judge) Freeze(i int) { j.Off[i].Store(true); j.C.Members[i].Pause() }
func (j *Judge) Thaw(i int)   { j.C.Members[i].Resume(); j.Off[i].Store(false) }
