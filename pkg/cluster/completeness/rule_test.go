package completeness

import (
	"math/bits"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// absentees parses IDs such as "a1", whose letter is the zone. A suffix marks a member as removed (-), failing (!) or
// rejecting calls (x). An ID that begins with a digit has no zone.
func absentees(text string) (list []absentee) {
	for word := range strings.FieldsSeq(text) {
		id := strings.TrimRight(word, "-!x")
		list = append(list, absentee{
			id:      id,
			zone:    strings.TrimRight(id, "0123456789"),
			removed: strings.HasSuffix(word, "-"),
			erred:   strings.HasSuffix(word, "!"),
			rejects: strings.HasSuffix(word, "x"),
		})
	}
	return list
}

func on(ids ...string) Placement { return Placement{Members: ids} }

func in(zones ...string) Placement { return Placement{Zones: zones} }

func TestRule(t *testing.T) {
	const cached, uncached = "cached", "complete, not cached"
	for _, tc := range []struct {
		name   string
		absent string
		facts  facts
		want   string
	}{
		{"all answer", "", facts{factor: 3, uninformed: true, exposed: []Placement{on("1")}}, cached},
		{"one of three replicas", "1", facts{factor: 3}, cached},
		{"two of three replicas", "1 2", facts{factor: 3}, cached},
		{"three of three replicas", "1 2 3", facts{factor: 3}, WarnTooMany},
		{"the only replica", "1", facts{factor: 1}, WarnTooMany},
		{"a member is failing", "1!", facts{factor: 3}, uncached},
		{"a member rejects calls", "1x", facts{factor: 3}, WarnRejected},
		{"placements are unknown", "1", facts{factor: 3, uninformed: true}, WarnUnreplicated},
		{"the member that missed pushes", "3", facts{factor: 3, exposed: []Placement{on("1", "2")}}, cached},
		{"one of two holders", "2 3", facts{factor: 3, exposed: []Placement{on("1", "2")}}, cached},
		{"both holders", "1 2", facts{factor: 3, exposed: []Placement{on("1", "2")}}, WarnUnreplicated},
		{"the only holder", "1", facts{factor: 3, exposed: []Placement{on("2"), on("1")}}, WarnUnreplicated},
		{"a zone", "a1 a2 a3", facts{factor: 2, zoned: true}, cached},
		{"a zone and a member", "a1 a2 b1", facts{factor: 2, zoned: true}, WarnTooMany},
		{"two of three zones", "a1 a2 b1", facts{factor: 3, zoned: true, exposed: []Placement{in("a", "c")}}, cached},
		{"both zones", "a1 a2 b1", facts{factor: 3, zoned: true, exposed: []Placement{in("a", "b")}}, WarnTooMany},
		{"members of two zones", "a1 b1", facts{factor: 3, zoned: true}, cached},
		{"a zone, with one replica", "a1", facts{factor: 1, zoned: true}, WarnTooMany},
		{"a zone, without zone awareness", "a1 a2", facts{factor: 2}, WarnTooMany},
		{"members without a zone", "1 2", facts{factor: 2, zoned: true}, WarnTooMany},
		{"the zone of a write", "a1 a2", facts{factor: 2, zoned: true, exposed: []Placement{in("a")}}, WarnTooMany},
		{"a member of that zone", "a1", facts{factor: 2, zoned: true, exposed: []Placement{in("a")}}, cached},
		{"another zone", "b1 b2", facts{factor: 2, zoned: true, exposed: []Placement{in("a")}}, cached},
		{"removed members alone", "1- 2-", facts{factor: 2, uninformed: true}, cached},
		{"a removed member and another", "1- 2", facts{factor: 2}, WarnTooMany},
		{"a removed holder", "1- 2", facts{factor: 3, exposed: []Placement{on("1")}}, WarnUnreplicated},
		{"two holders, one removed", "1- 2", facts{factor: 3, exposed: []Placement{on("1", "2")}}, WarnUnreplicated},
	} {
		t.Run(tc.name, func(t *testing.T) {
			tc.facts.absent = absentees(tc.absent)
			fetches := &logql.FetchStats{}
			judge(&tc.facts).record(fetches)
			want := Verdict{Cacheable: tc.want == cached}
			if tc.want != cached && tc.want != uncached {
				want.Warnings = []string{tc.want}
			}
			require.Equal(t, want, verdictWithoutNames(fetches))
		})
	}
}

// TestRuleIsSound tries every set of holders against every set of absent members: if all holders of a write are absent,
// the answer has a warning.
func TestRuleIsSound(t *testing.T) {
	for _, ids := range []string{"1 2 3 4 5", "a1 a2 a3 b1 b2 c1", "a1 a2 b1 1 2"} {
		all := absentees(ids)
		for factor := 1; factor <= 4; factor++ {
			for held := uint(1); held < 1<<len(all); held++ {
				var holders []*ring.Member
				for rest := held; rest != 0; rest &= rest - 1 {
					a := all[bits.TrailingZeros(rest)]
					holders = append(holders, &ring.Member{ID: a.id, Zone: a.zone})
				}
				f := facts{factor: factor, zoned: true}
				if p, exposed := PlacementOf(holders, factor, true); exposed {
					f.exposed = []Placement{p}
				}
				for absent := held; absent < 1<<len(all); absent = (absent + 1) | held {
					f.absent = nil
					for rest := absent; rest != 0; rest &= rest - 1 {
						f.absent = append(f.absent, all[bits.TrailingZeros(rest)])
					}
					require.True(t, judge(&f).incomplete(), "holders %b of %s: %+v", held, ids, f)
				}
			}
		}
	}
}

// TestWarningsForbidCaching checks that no fact gives a warning and lets the answer be cached.
func TestWarningsForbidCaching(t *testing.T) {
	for want, record := range map[string]func(*logql.FetchStats){
		WarnUnread:         func(f *logql.FetchStats) { f.Unread.Store(true) },
		WarnUndeleted:      func(f *logql.FetchStats) { f.Undeleted.Store(true) },
		WarnTooMany:        func(f *logql.FetchStats) { f.Incomplete.Store(true) },
		WarnLost + "chunk": func(f *logql.FetchStats) { f.Lose("chunk") },
	} {
		f := &logql.FetchStats{}
		record(f)
		require.Equal(t, Verdict{Warnings: []string{want}}, Of(f))
	}
}
