package writeapi

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// TestWhole checks that the shard label can be removed from the labels of a shard.
func TestWhole(t *testing.T) {
	whole := labels.FromStrings("A", "x", "app", `"a", __stream_shard__="3"`)
	part := labels.NewBuilder(whole).Set(ShardLabel, "7").Labels()
	require.Equal(t, whole, WithoutShard(part))
	require.Equal(t, whole, WithoutShard(whole))
	require.Equal(t, Text(whole), TextWithoutShard(Text(part)))
	require.Equal(t, Text(whole), TextWithoutShard(Text(whole)))
	require.Equal(t, "what is no label set names __stream_shard__", TextWithoutShard("what is no label set names __stream_shard__"))

	streams := []Stream{{Labels: whole, Text: Text(whole), Hash: labels.StableHash(whole)}, {Labels: part, Text: Text(part), Hash: labels.StableHash(part)}}
	out := StreamsWithoutShard(streams)
	require.Equal(t, out[0], out[1])
	require.Equal(t, part, streams[1].Labels)
	require.Equal(t, streams[:1], StreamsWithoutShard(streams[:1]))
}
