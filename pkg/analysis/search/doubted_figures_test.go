package search

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

func inThreeUnits(t *testing.T) *store {
	s := newStore(t, inBucket)
	for i := range 20 {
		const line = `{"method":"GET","uri":"/cart","status":200,%s}`
		s.add(serviceStream("seconds"), fmt.Sprintf(line, choose(i < 2, `"duration":3.001`, `"duration":0.012`)))
		s.add(serviceStream("micros"), fmt.Sprintf(line, choose(i < 2, `"latency":3000000`, `"latency":45000`)))
		s.add(serviceStream("millis"), fmt.Sprintf(line, choose(i < 2, `"duration":3000`, `"duration":45`)))
		s.add(serviceStream("stated"), fmt.Sprintf(line, `"duration":"2s"`))
	}
	return s
}

func TestFiguresInADoubtedUnit(t *testing.T) {
	s := inThreeUnits(t)
	const count, state = " | stats count() as n", ` | label_format duration_unit="s"`
	for text, want := range map[string]bool{
		"service:seconds duration>1s" + count:                                     true,
		"service:seconds @duration>1s" + count:                                    true,
		"service:seconds duration:(>1s OR <1ms)" + count:                          true,
		"(duration>1s OR slow OR failed) -service:micros" + count:                 true,
		"service:micros -duration<=1s" + count:                                    true,
		"service:seconds | where duration>1s | top uri":                           true,
		"service:seconds | stats share(duration>1s)":                              true,
		"service:seconds | stats max(duration) as m | where m>1s":                 true,
		"service:(seconds OR stated) | stats avg(duration)":                       true,
		"service:seconds duration>1s" + state + count:                             true,
		"uri:in(service:seconds duration>1s | fields uri)" + count:                true,
		"((service:seconds duration>1s) OR (service:millis duration>2s))" + count: true,
		"((service:stated duration>1s) OR (service:millis duration>2s))" + count:  false,
		"service:seconds" + state + " | where duration>1s" + count:                false,
		"service:millis duration>1s" + count:                                      false,
		"duration>1s | where service:millis" + count:                              false,
		"* | stats count() if (service:millis duration>1s)":                       false,
		"service:seconds duration>1" + count:                                      false,
		"service:seconds duration:*" + count:                                      false,
		"service:seconds | stats max(duration) as m | where m>1":                  false,
		"service:seconds duration>1s | fields uri":                                false,
	} {
		table := s.table(text)
		ctx, warnings := querier.WithWarnings(s.ctx)
		s.parse(text).CheckUnits(ctx, s.querier, s.interval, &table)
		assert.Equal(t, want, slices.ContainsFunc(warnings.List(), warn.DoubtsUnit), text)
		if assert.Equal(t, want, len(warnings.List()) == 1, text) && want {
			assert.Contains(t, warnings.List()[0], "looks wrong", text)
		}
	}
}

func TestNoNewRuleInADoubtedUnit(t *testing.T) {
	s := inThreeUnits(t)
	for _, f := range []RuleForm{
		{Query: "service:seconds duration>1s"},
		{Query: "service:micros | stats p95(duration)", Threshold: "1s"},
	} {
		_, err := DraftRule(s.ctx, s.querier, s.interval, f, "")
		require.ErrorAs(t, err, new(RefusalError), f.Query)
		require.ErrorContains(t, err, "duration_unit", f.Query)

		stored := newStore(t, inBucket).rule(f, "").Expr
		f.Window = "10m"
		require.Contains(t, s.rule(f, stored).Expr, "[10m]", "a stored rule can be edited")
	}
	s.rule(RuleForm{Query: "service:millis duration>1s"}, "")
	s.rule(RuleForm{Query: `service:seconds | label_format duration_unit="s" | where duration>1s`}, "")
}

func TestAggregateOfAnArrayFails(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		s.add(serviceStream("orders"), `{"total":40,"items":[{"price":10},{"price":30}],"sizes":[1,2],"one":[5]}`)
		s.add(serviceStream("otlp"), "paid", "items", `[{"price":10},{"price":30}]`, "sizes", "[1,2]")
		s.add(serviceStream("steps"), `{"duration":[10,900]}`)
		s.add(serviceStream("repeats"), "total=1 total=1")
		for range sampleLines + 50 {
			s.add(serviceStream("orders"), `{"total":10,"items":[{"price":10}],"sizes":3}`)
		}
		for _, text := range []string{
			"service:orders | stats sum(items.price)",
			"service:orders | stats count(), sum(sizes) by total",
			"service:orders | stats sum(sizes) by (_time:1h)",
			"service:orders | json | stats sum(items.price)",
			"service:otlp | stats sum(items.price)",
			"service:otlp | stats min(sizes)",
			"service:orders | stats max(items.price)",
			"service:orders | stats count(), avg(sizes) by total",
			"service:orders | stats p95(items.price) by (_time:1h)",
			"service:orders | histogram sizes",
			"service:steps | stats max(duration)",
			"service:steps | histogram duration",
		} {
			_, _, err := s.piped(s.querier, text)
			assert.ErrorContains(t, err, "several values", "%s in %s", text, name)
		}
		assert.Equal(t, "a,b,c [[2541,5,2500]]",
			s.cells("* | stats sum(total) as a, sum(one) as b, sum(items.price) if (total:10) as c"), name)

		assert.Equal(t, "a,b,c [[40,5,10]]",
			s.cells("* | stats max(total) as a, min(one) as b, avg(items.price) if (total:10) as c"), name)

		for _, function := range []string{"sum", "max"} {
			f := RuleForm{Query: "service:orders | stats " + function + "(items.price)", Threshold: "1"}
			_, err := DraftRule(s.ctx, s.querier, s.interval, f, "")
			assert.ErrorContains(t, err, "several values", name)
			s.rule(f, newStore(t, inBucket).rule(f, "").Expr) // A stored rule can be edited.
		}
	}
}

// The column of a field is folded for filters on all its values, which must see them in quotes.
func TestFilterOnAllValues(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		for i := range 100 {
			s.add(serviceStream("a"), fmt.Sprintf(`{"n":%d,"w":%s}`, i%10, choose(i == 7, `["a","b"]`, `"a"`)))
		}
		for filter, want := range map[string]int{
			"{{values \"n\"}}` | v=` \"3\"`":          10,
			"{{values \"n\"}}` | v=`3`":               0,
			"{{values \"n\"}}` | v>=0 | __error__=``": 0,
			"{{values \"w\"}}` | v=` \"a\"`":          99,
			"{{values \"w\"}}` | v=~`.*\" \".*`":      1,
		} {
			query := "sum(count_over_time({service_name=`a`} | label_format v=`" + filter + " [1h])) or vector(0)"
			assert.EqualValues(t, want, s.instant(query).Value.(engine.Vector)[0].Points[0].V, "%s in %s", filter, name)
		}
	}
}
