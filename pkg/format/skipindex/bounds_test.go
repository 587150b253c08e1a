package skipindex

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func boundsOfBlock(name string, block int) Bounds {
	return Bounds{Readings: AsNumber, Missing: block, Least: fmt.Sprint(-block), Greatest: fmt.Sprint(len(name), ".5")}
}

// withBounds returns a skip index whose fields a and ccc have bounds, but for ccc in the second block.
func withBounds(room int, more ...string) *ChunkIndex {
	o := &ChunkIndex{Metas: make([]BlockMeta, 3), Blocks: make([]Block, 3)}
	for i := range o.Blocks {
		var fields []Field
		for _, name := range append([]string{"a", "bb", "ccc"}, more...) {
			f := fieldOf(name, Int, func(entry int) string { return fmt.Sprint(entry % (2 + len(name))) })
			if bounds := boundsOfBlock(name, i); name == "a" || name == "ccc" && i != 1 {
				f.Bounds, f.Extremes = bounds.Encode(), [2]float64{float64(-i), float64(len(name)) + 0.5}
			}
			fields = append(fields, f)
		}
		o.Blocks[i] = blockWith(fields...)
	}
	o.BuildFields(room)
	return o
}

func TestBounds(t *testing.T) {
	o := withBounds(1<<20, Problems)
	opened, _, err := Open(o.Append(nil), o.Ref)
	require.NoError(t, err)
	catalogueOnly, err := OpenParts(partsOf(o, FieldCatalogue), FieldCatalogue, o.Ref)
	require.NoError(t, err)
	for _, o := range []*ChunkIndex{o, opened, recordOf(opened).Object(), catalogueOnly} {
		for i := range o.Blocks {
			b := &o.Blocks[i]
			for name, has := range map[string]bool{"a": true, "bb": false, "ccc": i != 1} {
				f, presence := b.FieldBounds(JSON, name)
				require.Equal(t, Present, presence)
				want := map[bool]Bounds{true: boundsOfBlock(name, i)}[has]
				require.Equal(t, want, DecodeBounds(f.Bounds, fieldEntries))
			}
			problems, _ := b.Field(JSON, Problems)
			require.Equal(t, []string{"0", "1", "0"}, valuesOf(t, problems.Column)[:3])
		}
	}

	f, _ := withBounds(200).Blocks[0].FieldBounds(JSON, "a")
	require.Nil(t, f.Bounds, "bounds take only a small part of the room")
	golden(t, "testdata/bounds.hex", withBounds(1 << 20).fields.parts[0])
}

func TestChunkAsBlock(t *testing.T) {
	o := withBounds(1 << 20)
	for _, whole := range []*AsBlock{o.AsBlock(), recordOf(o).AsBlock(), recordOf(o).Object().AsBlock()} {
		require.Equal(t, []int{3, 3 * fieldEntries}, []int{whole.Blocks, whole.Entries})
		require.False(t, whole.Unique, "the blocks have the same timestamps")
		f, _ := whole.FieldBounds(JSON, "a")
		want := Bounds{Readings: AsNumber, Missing: 3, Least: "-2", Greatest: "1.5"}
		require.Equal(t, want, DecodeBounds(f.Bounds, whole.Entries))
		for _, name := range []string{"bb", "ccc", "other"} {
			_, presence := whole.FieldBounds(JSON, name)
			require.Equal(t, Unknown, presence, name)
		}
	}
	require.Nil(t, withBounds(1<<20, Problems).AsBlock())
	require.Nil(t, OpenCached(AppendCached(nil, &o.Ref, testObject(), Whole, 0)).AsBlock())
	require.Nil(t, OpenCached(AppendCached(nil, &o.Ref, nil, Whole, 0)).AsBlock())
}

// partsOf returns the head of a skip index and some groups of its fields.
func partsOf(o *ChunkIndex, parts Parts) *Bytes {
	data := o.Append(nil)
	_, layout, _ := Open(data, o.Ref)
	b, groups := &Bytes{Head: data[:layout.Directory]}, layout.groups.split(data[layout.Filters:])
	for g := range parts.EachGroup {
		b.Fields[g] = groups[g]
	}
	return b
}

// FuzzBounds checks that a damaged group 0 with a valid checksum causes no panic.
func FuzzBounds(f *testing.F) {
	whole, group := cutChunkBounds(withBounds(1 << 20).fields.parts[0])
	catalogue, frames, _ := cutFrame(group)
	f.Add(whole, catalogue, frames)
	f.Fuzz(func(t *testing.T, whole, catalogue, frames []byte) {
		if a := newAsBlock(appendSection([]byte{0}, whole)); a != nil {
			a.MetaBytes = 1
			a.MayHaveMetadata(func(string) bool { return false }, nil)
			field, _ := a.FieldBounds(JSON, "ccc")
			DecodeBounds(field.Bounds, fieldEntries)
		}
		s := &storedFields{blocks: 3}
		s.parts.set(0, append(appendFrame(nil, catalogue, len(catalogue)+1), frames...))
		for block := range s.blocks {
			for _, name := range []string{"a", "ccc"} {
				field, _ := s.field(JSON, name, block, boundsFrame)
				require.Less(t, DecodeBounds(field.Bounds, fieldEntries).Missing, fieldEntries)
			}
		}
	})
}
