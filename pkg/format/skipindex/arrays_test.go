package skipindex

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func inArray(name, element string) []Predicate {
	accept := func(value string) bool { return strings.Contains(value, element) }
	return []Predicate{Arrays([]string{name}, Predicate{Text(" "+element+" ", false)}, accept)}
}

func TestArrays(t *testing.T) {
	for _, distinct := range []int{3, 1000} { // with and without a column
		for form, isArray := range map[string]bool{`["web","u%d"]`: true, "u%d": false, "[u%d]": false} {
			s := traced(rand.New(rand.NewPCG(1, 2)), 1000)
			for i := range s.meta {
				s.meta[i] = append(s.meta[i], model.Pair{Name: "user", Value: fmt.Sprintf(form, i%distinct)})
			}
			in := s.input()
			var builder GroupBuilder
			builder.Reset(in.Buf)
			builder.Add(in, 4000, 0)
			group := builder.Finish(10, 1<<20)
			require.Equal(t, isArray, group.MayContain(inArray("user", "u2")))

			stored := Build(in, withAttributes)
			for _, b := range []Block{stored, group.Block(0)} {
				for i := range distinct {
					require.Equal(t, isArray, b.MayContain(inArray("user", fmt.Sprint("u", i))), form)
				}
				require.False(t, b.MayContain(inArray("absent", "web")))
				require.False(t, b.MayContain(inArray("trace_id", s.meta[0][3].Value)))
			}
			require.False(t, stored.MayContain(inArray("user", "zanzibar")))
			require.Equal(t, isArray || distinct == 3, stored.MayHaveArray("user"))
		}
	}
}

// TestArraysInEarlierSkipIndexes reads a profile that does not say whether there are arrays.
func TestArraysInEarlierSkipIndexes(t *testing.T) {
	id := traced(rand.New(rand.NewPCG(7, 8)), 8).meta[3][3].Value
	for file, mayBeArray := range map[string]bool{"attributes-version6.hex": true, "attributes-no-arrays.hex": false} {
		o, _, err := Open(readHex(t, "testdata/"+file), testObject().Ref)
		require.NoError(t, err)
		require.True(t, o.Blocks[0].MayContain(inAttribute(id)))
		require.Equal(t, mayBeArray, o.Blocks[0].MayContain(inArray("trace_id", id)))
		require.False(t, o.Blocks[0].MayContain(inArray("trace_id", "4bf92f3577b34da6a3ce929d0e0e4736")))
	}
}
