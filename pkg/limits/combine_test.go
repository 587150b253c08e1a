package limits

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestCombine(t *testing.T) {
	f := func(a, b, want Limits) {
		t.Helper()
		for _, pair := range [][2]Limits{{a, b}, {b, a}} {
			pair[0].Combine(&pair[1])
			require.Equal(t, want, pair[0])
		}
	}
	f(Limits{MaxQuerySeries: 5}, Limits{MaxQuerySeries: 3}, Limits{MaxQuerySeries: 3})
	f(Limits{MaxQueryCapacity: 0.5}, Limits{MaxQueryCapacity: 0.2}, Limits{MaxQueryCapacity: 0.2})
	f(Limits{MaxQueryRange: time.Hour}, Limits{}, Limits{MaxQueryRange: time.Hour})
	f(Limits{MaxStatsCacheFreshness: 1}, Limits{MaxStatsCacheFreshness: 2}, Limits{MaxStatsCacheFreshness: 2})
	f(Limits{VolumeEnabled: true}, Limits{}, Limits{})
	f(DefaultLimits(), DefaultLimits(), DefaultLimits())

	first := Limits{SplitQueriesByInterval: time.Hour}
	first.Combine(&Limits{SplitQueriesByInterval: time.Minute})
	require.Equal(t, time.Hour, first.SplitQueriesByInterval)
}

func TestCombineLeavesSharedListsAlone(t *testing.T) {
	shared := []StreamRetention{{Selector: "a"}, {Selector: "spare"}}
	l := Limits{RetentionStream: shared[:1]}
	l.Combine(&Limits{RetentionStream: []StreamRetention{{Selector: "b"}}})
	require.Equal(t, []StreamRetention{{Selector: "a"}, {Selector: "b"}}, l.RetentionStream)
	require.Equal(t, "spare", shared[1].Selector)
}

func TestLimitWithoutRuleIsRefused(t *testing.T) {
	for _, tag := range []reflect.StructTag{``, `tenants:"least"`, `tenants:"all"`, `tenants:"concat"`} {
		limits := reflect.StructOf([]reflect.StructField{{Name: "New", Type: reflect.TypeFor[int](), Tag: tag}})
		require.Panics(t, func() { combinedFieldsOf(limits) }, tag)
	}
}
