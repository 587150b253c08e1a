package compactor

import (
	"context"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/schema"
)

// maxAnnounced is about the greatest number of chunks that are announced at a time. Each member holds their hashes.
const maxAnnounced = 1 << 20

// announcedMarks is an object of marks whose chunks are announced.
type announcedMarks struct {
	marks  marks.Object
	notice *leader.Notice
	// err is the error if the marks could not be announced. No chunk may be removed then.
	err error
}

// announce announces the chunks of the first objects of marks, at least of one object, and waits until all members
// have read the notices.
func (g *garbageCollector) announce(
	ctx context.Context, c *collection, objects []marks.Object,
) ([]announcedMarks, error) {
	var all []announcedMarks
	count := 0
	for _, o := range objects {
		if count >= maxAnnounced {
			break
		}
		var announced *leader.Notice
		proposed, err := g.read(ctx, c, o)
		if err == nil {
			announced, err = c.term.Condemn(ctx, o.Bucket, o.Key, contentKeysOf(proposed.chunks))
		}
		all = append(all, announcedMarks{marks: o, notice: announced, err: err})
		count += len(proposed.chunks)
	}
	return all, c.term.AwaitReaders(ctx)
}

func contentKeysOf(chunks []marks.Mark) []string {
	keys := make([]string, len(chunks))
	for i := range chunks {
		keys[i] = schema.ContentKey(chunks[i].Name.ChunkRef)
	}
	return keys
}

// sweep removes the chunks of an announced object of marks, and then the notice. After an error the notice stays, since
// a removal may still take effect. again is true if some chunks must wait.
func (g *garbageCollector) sweep(ctx context.Context, c *collection, announced announcedMarks) (again bool, err error) {
	if announced.err != nil {
		return false, announced.err
	}
	if again, err = g.object(ctx, c, announced.marks); err != nil {
		return again, err
	}
	return again, announced.notice.Remove(ctx)
}
