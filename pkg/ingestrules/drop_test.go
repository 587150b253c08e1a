package ingestrules

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

type pushedMetadata struct{}

func (pushedMetadata) Complete(e *wire.PushEntry) []model.Pair { return e.Metadata }

func searching(t *testing.T, r Rule, search string) *Set {
	t.Helper()
	r.Name, r.Match = "noise", fmt.Sprintf(`{app="a"} | __search__=~%q`, "? "+search)
	set, mistakes := Compile([]Rule{r})
	require.Empty(t, mistakes)
	return set
}

// stored returns what the rules leave of a line.
func stored(set *Set, line string, metadata ...model.Pair) string {
	var s Stream
	s.Bind(set, "fake", labels.FromStrings("app", "a"), 1, pushedMetadata{})
	defer s.Release()
	entries := []wire.PushEntry{{Line: []byte(line), Metadata: metadata}}
	if _, kept := s.Apply(entries, 0); !kept {
		return ""
	}
	return string(entries[0].Line)
}

const request = `"method":"GET","path":"/a","status":200`

func TestDropKeepsInferredDurations(t *testing.T) {
	for _, search := range []string{"duration<100ms", "-duration>=100ms", "NOT (duration>=100ms OR user:ann)"} {
		set := searching(t, Rule{Action: Drop}, search)
		for _, line := range []string{
			`"GET /a HTTP/1.1" 200 15 rt=0.004`, `duration=3ms`, `{"duration":40}`,
			`{` + request + `,"request_time":0.004}`,
		} {
			assert.Empty(t, stored(set, line), search)
		}
		for _, line := range []string{
			`"GET /a HTTP/1.1" 200 15 rt=2.300`, `level=error elapsed=3ms`, `{"duration_ms":40}`, `took=3s`,
			`Completed 500 Internal Server Error in 12ms`, `{` + request + `,"latency":2.5}`,
			`{` + request + `,"db_duration_ms":3}`, `{"level":"info","ts":1.5,"duration":2.5}`,
			`{"time":"t","level":"ERROR","duration":5000000}`, `"GET /a HTTP/1.1" 500 15 elapsed_ms=3`,
		} {
			assert.Equal(t, line, stored(set, line), search)
		}
		assert.NotEmpty(t, stored(set, "failed", model.Pair{Name: "elapsed_ms", Value: "3"}), search)
		assert.Empty(t, stored(set, "done", model.Pair{Name: "duration", Value: "3ms"}), search)

		seconds := model.Pair{Name: "duration_unit", Value: "s"}
		assert.Empty(t, stored(set, "latency=0.05", seconds), search)
		assert.NotEmpty(t, stored(set, "duration=2", seconds), search)
		assert.NotEmpty(t, stored(set, `"GET /a HTTP/1.1" 200 15 0`, seconds), search)
		assert.Empty(t, stored(set, "cost=3ms", model.Pair{Name: "duration_field", Value: "cost"}), search)
	}

	assert.Empty(t, stored(searching(t, Rule{Action: Drop}, "duration<1s OR ping"), "ping elapsed=3ms"))
	bare := searching(t, Rule{Action: Drop}, "duration<1000000")
	nanoseconds := model.Pair{Name: "duration_unit", Value: "ns"}
	assert.Empty(t, stored(bare, "duration=5000", nanoseconds))
	assert.NotEmpty(t, stored(bare, "duration=2000000000", nanoseconds))
	assert.NotEmpty(t, stored(bare, "latency=2000000000", nanoseconds))

	mask := searching(t, Rule{Action: Mask, Detect: []string{"email"}}, "duration<1s")
	assert.Equal(t, "[masked] took=3ms", stored(mask, "ann@example.org took=3ms"))
	assert.Empty(t, mask.Cautions)
}

func TestOneCautionForEachDropRule(t *testing.T) {
	cautions := searching(t, Rule{Action: Drop}, "duration>1ms duration<1s -route:/pay").Cautions
	require.Equal(t, []string{`in drop rule "noise", ` + widerNames["duration"] + "; " + widerNames["route"]}, cautions)
	require.Empty(t, searching(t, Rule{Action: Drop}, "duration_ms<5 route").Cautions)
}

func TestDropRulesThatMatchSquidHaveACaution(t *testing.T) {
	const line = "1799060919.808 14 192.0.2.5 TCP_MISS/200 18256 GET http://shop.example/a.png - HIER_NONE/- image/png"
	for _, search := range []string{"status:200", "status<400", "method:GET", "path:*.png", "client:192.0.2.5"} {
		set := searching(t, Rule{Action: Drop}, search)
		assert.Empty(t, stored(set, line), search)
		assert.Len(t, set.Cautions, 1, search)
	}
	for _, search := range []string{"path:/a.png", "path:/*", "status_code:200"} {
		set := searching(t, Rule{Action: Drop}, search)
		assert.Equal(t, line, stored(set, line), search)
		assert.Empty(t, set.Cautions, search)
	}
}
