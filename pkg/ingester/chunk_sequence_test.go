package ingester

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
)

// TestReplicasNumberTheirChunks pushes lines of one timestamp to two replicas, with a flush after each line.
func TestReplicasNumberTheirChunks(t *testing.T) {
	for name, between := range map[string]func(c *trio){
		"the stream stays in memory": func(*trio) {},
		"the stream leaves memory":   func(*trio) { time.Sleep(time.Hour) },
		"the members restart": func(c *trio) {
			for m := range 2 {
				c.stop(m)
				c.start(m)
			}
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTrio(t)
				for n := range 8 {
					s := app("a", at(1e9, fmt.Sprint("line ", n)))
					c.pushed = append(c.pushed, expect("t1", s)...)
					c.nodes[0].push("t1", s)
					time.Sleep(time.Microsecond)
					c.nodes[1].push("t1", s)
					c.flush()
					between(c)
				}
				c.requireStoredOnce(8)

				var chunks []*chunk.Chunk
				for ref, object := range c.bucket.objects {
					opened, err := chunk.OpenRef(object, ref)
					require.NoError(t, err)
					chunks = append(chunks, opened)
				}
				slices.SortFunc(chunks, func(a, b *chunk.Chunk) int { return cmp.Compare(a.Sequence, b.Sequence) })
				require.Zero(t, chunks[0].Sequence)
				for n, stored := range chunks {
					require.Equal(t, c.pushed[n:n+1], entriesOf(t, "t1", stored.Labels, stored))
				}
			})
		})
	}
}
