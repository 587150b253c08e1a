package difftest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/keytable"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// GroupScene draws lines with nearly as many users as entries, and queries that group by them. Most values of groups
// are ties, some labels are empty or missing, and some keys have equal hashes.
type GroupScene struct {
	fieldgen.Random
	// parser is the format of the lines.
	parser string
	// Odd allows values that columns cannot hold as they are. The reference evaluator does not know all of them.
	Odd bool
}

// NewGroupScene returns the scene of a seed.
func NewGroupScene(seed uint64) GroupScene {
	s := GroupScene{Random: fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 44))}}
	s.parser = s.Of("json", "logfmt")
	return s
}

// collidingValues returns pairs of values that have the same hash as the only value of a key, in this process.
var collidingValues = sync.OnceValue(func() (values []string) {
	seen := map[uint32]int{}
	name := func(i int) string { return fmt.Sprint("c", i) }
	for i := 1; len(values) < 4; i++ {
		hash := keytable.Hash(keytable.AppendValue(nil, name(i)))
		if first := seen[hash]; first > 0 {
			values = append(values, name(first), name(i))
		}
		seen[hash] = i
	}
	return values
})

// field returns a field with the separator before it, or sometimes nothing. value is in JSON.
func (s GroupScene) field(name, value string) string {
	switch {
	case s.IntN(25) == 0:
		return ""
	case s.parser == "json":
		return fmt.Sprintf(",%q:%s", name, value)
	}
	return " " + name + "=" + value
}

func (s GroupScene) user(users int) string {
	switch n := s.IntN(100); {
	case n < 2:
		return `"` + collidingValues()[s.IntN(4)] + `"`
	case n < 5:
		// The length of the last value takes two bytes in a key.
		return s.Of(`""`, `"u"`, `"u1 "`, `"ü"`, "7", "7.0", `"`+strings.Repeat("long", 40)+`"`)
	case n < 7 && s.Odd:
		return s.Of(`["a","b"]`, `["a"]`, "null", "\"a\xffb\"", "\"\xff\"", `"a\u0000"`)
	}
	return fmt.Sprintf(`"u%d"`, s.IntN(1+s.IntN(users)))
}

// Entries returns n entries in the order of their arrival, within a minute after begin. The streams have the label
// app="a", and share their timestamps.
func (s GroupScene) Entries(n int, begin int64) []refeval.Entry {
	const pods = 4
	var streams [pods]labels.Labels
	for pod := range streams {
		streams[pod] = labels.FromStrings("app", "a", "pod", fmt.Sprint(pod))
	}
	if s.IntN(2) == 0 {
		streams[0] = labels.FromStrings("app", "a", "pod", "0", s.Of("user", "shop"), "u1")
	}
	overridden := s.Of("user", "user", "shop", "trace")
	entries := make([]refeval.Entry, n)
	for i := range entries {
		e := &entries[i]
		e.Stream = streams[i%pods]
		e.Timestamp = begin + 1 + int64(i/pods)*pods*int64(time.Minute)/int64(n)
		fields := s.field("user", s.user(4*n)) + s.field("shop", s.Of(`"s1"`, `"s2"`, `""`)) +
			s.field("client", fmt.Sprintf(`"10.0.%d.%d"`, s.IntN(3), s.IntN(200))) +
			s.field("n", fmt.Sprint(float64(s.IntN(12)-2)/4))
		if e.Line = "msg=done" + fields; s.parser == "json" {
			e.Line = `{"msg":"done"` + fields + "}"
		}
		if i%pods == 1 && i > n/2 && s.IntN(3) == 0 {
			e.Metadata = []model.Pair{{Name: overridden, Value: fmt.Sprint("u", s.IntN(5))}}
		}
	}
	return entries
}

// lines returns a log query that gives entries the labels user, shop, client and n.
func (s GroupScene) lines() string {
	stages := " | " + s.parser + s.Of("", "", "", " user, shop, client, n")
	if s.IntN(3) == 0 {
		stages = ""
		for _, name := range []string{"user", "shop", "client", "n"} {
			stages += fmt.Sprintf(" | label_format %s=`{{field %[1]q}}`", name)
		}
	}
	if s.IntN(3) == 0 {
		stages += s.Of(` | shop="s1"`, ` | user!="u1"`, ` | user=~"u1.*" or shop="s2"`, ` | drop user="u2"`,
			` | keep user, n, shop`, ` | label_format shop=user`, ` | line_format "{{.user}}"`, ` |= "s1"`)
	}
	return `{app="a"}` + stages + " | drop __error__, __error_details__"
}

// groups returns an aggregation with many groups. Its values are exact, so that ties are ties in any evaluator.
func (s GroupScene) groups() string {
	by := s.Of("user", "user", "user", "client", "user, shop", "pod, user", "client, user", "user, n", "user, zone")
	return fmt.Sprintf(s.Of(
		"sum by (%[2]s) (count_over_time(%[1]s [1m]))",
		"sum by (%[2]s) (count_over_time(%[1]s [1m]))",
		"sum by (%[2]s) (count_over_time(%[1]s [20s]))",
		"sum by (%[2]s) (bytes_over_time(%[1]s [1m]))",
		"sum by (%[2]s) (sum_over_time(%[1]s | unwrap n [1m]))",
		"sum by (%[2]s) (rate(%[1]s [32s]))",
		"max_over_time(%[1]s | unwrap n [1m]) by (%[2]s)",
		"min by (%[2]s) (min_over_time(%[1]s | unwrap n [1m]))",
		"count by (%[2]s) (count_over_time(%[1]s [1m]))",
		"quantile_over_time(0.5, %[1]s | unwrap n [1m]) by (%[2]s)",
		s.Of("first", "last")+"_over_time(%[1]s | unwrap n [1m]) by ("+s.Of("%[2]s", "shop")+")",
		"approx_count_distinct(shop, %[1]s [1m]) by (user)",
	), s.lines(), by)
}

// AllUsers returns the instant query that has a group for each user of the minute after begin.
func (s GroupScene) AllUsers(begin int64) (p Params, err error) {
	p.Text = `sum by (user) (count_over_time({app="a"} | ` + s.parser + " | drop __error__, __error_details__ [1m]))"
	p.End, p.Instant = begin+int64(time.Minute), true
	p.Expr, err = syntax.Parse(p.Text)
	return p, err
}

// Params returns a random query over the minute after begin. Most are instant queries.
func (s GroupScene) Params(begin int64) (p Params, err error) {
	p.Text = s.groups()
	for range s.IntN(3) {
		k := []int{1, 3, 10, 200, 100_000}[s.IntN(5)]
		// Diff does not compare the labels of a ranking that is the whole query. The modulo of 0 is NaN.
		p.Text = fmt.Sprintf(s.Of(
			"1 * topk(%[2]d, %[1]s)", "1 * topk(%[2]d, %[1]s)", "1 * bottomk(%[2]d, %[1]s)",
			"1 * "+s.Of("topk", "bottomk")+"(%[2]d, 5 %% (%[1]s))", "1 * topk by (shop) (%[2]d, %[1]s)",
			"(%[1]s) > 1", "1 >= (%[1]s)", "(%[1]s) == bool 2", "3 - (%[1]s)",
			"count(%[1]s)", "(%[1]s) > 1 or (%[1]s) * 2",
		), p.Text, k)
	}
	p.End = begin + int64(time.Minute)
	p.Start, p.Step = p.End, 30*time.Second
	if p.Instant = s.IntN(6) > 0; !p.Instant {
		p.Start -= int64(p.Step) * s.Int64N(2)
	}
	p.InArrivalOrder = true
	p.Expr, err = syntax.Parse(p.Text)
	return p, err
}
