package migrate

import (
	"fmt"

	"logstore/pkg/format/schema"
	"logstore/pkg/shipper"
)

// leftovers describes the source's objects that stay in the destination's bucket, out of its compactor's reach. It has
// a text for each run of days with the same two periods, so that no range includes a table that is still in use.
func (r *run) leftovers() (texts []string) {
	periodsOf := func(c schema.ChunkName) [2]int { return [2]int{r.From.Periods.At(c.From), r.To.Periods.At(c.From)} }
	chunks, begin := r.chunks.source.Chunks, 0
	for i, last := range chunks {
		at, first := periodsOf(last), chunks[begin]
		if i+1 < len(chunks) && periodsOf(chunks[i+1]) == at {
			continue
		}
		begin = i + 1
		p, bucket := &r.From.Periods[at[0]], r.From.Index[at[0]].Name()
		if bucket != r.To.Index[at[1]].Name() || r.sharesTable(last) {
			continue
		}
		old, now := r.From.StoreOf(last), r.To.StoreOf(last)
		advice := "Keep the chunks, which both indexes share"
		if key := old.ChunkKey(last); key != now.ChunkKey(r.To.NameOf(last.ChunkRef)) {
			advice = "Also remove the old copies of these days' chunks, whose keys have the form of " + key
		}
		texts = append(texts, fmt.Sprintf("%s still has the old index tables %s to %s, which retention and delete "+
			"requests no longer reach. Remove them once the store runs with the new configuration, and you will not "+
			"go back, with any of the same names below %s. %s",
			bucket, p.TableKey(p.Table(schema.Day(first.From))), p.TableKey(p.Table(schema.Day(last.From))),
			shipper.ShortPrefix, advice))
	}
	return texts
}
