package writeapi

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/push/wire"
)

// ShardLabel distinguishes the shards of a stream that is too fast for one set of replicas (stream sharding); its name
// is Loki's. Shards are separate streams in the distributor, and in the memory and the write-ahead log of ingesters.
// Responses, chunks and the index have only the whole stream.
const ShardLabel = "__stream_shard__"

// WithoutShard returns the labels of the whole stream for those of a shard, and others unchanged.
func WithoutShard(lbls labels.Labels) labels.Labels {
	if !lbls.Has(ShardLabel) {
		return lbls
	}
	return labels.NewBuilder(lbls).Del(ShardLabel).Labels()
}

// TextWithoutShard is WithoutShard for labels in canonical form.
func TextWithoutShard(text string) string {
	if !strings.Contains(text, ShardLabel) {
		return text
	}
	set, err := wire.ParseLabels(text)
	if err != nil {
		return text
	}
	return string(wire.AppendLabels(nil, slices.DeleteFunc(set, func(l labels.Label) bool { return l.Name == ShardLabel })))
}

// StreamsWithoutShard returns the streams with the labels of their whole streams. It does not modify its argument.
func StreamsWithoutShard(streams []Stream) []Stream {
	isShard := func(s Stream) bool { return s.Labels.Has(ShardLabel) }
	if !slices.ContainsFunc(streams, isShard) {
		return streams
	}
	streams = slices.Clone(streams)
	for i := range streams {
		if s := &streams[i]; isShard(*s) {
			s.Labels, s.Text = WithoutShard(s.Labels), TextWithoutShard(s.Text)
			s.Hash = labels.StableHash(s.Labels)
		}
	}
	return streams
}

// Text returns labels in canonical form.
func Text(lbls labels.Labels) string {
	list := make([]labels.Label, 0, lbls.Len())
	lbls.Range(func(l labels.Label) { list = append(list, l) })
	return string(wire.AppendLabels(nil, list))
}
