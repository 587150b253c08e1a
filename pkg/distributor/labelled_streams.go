package distributor

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// Ingest rules may set labels for some entries of a stream. All entries are validated as those of the stream that was
// sent, so such a label counts towards no limit of labels and changes no policy. The valid entries are then divided
// among the streams to store. The division depends only on the entries, so a retry lands in the same streams.

// labelledStream has the valid entries of the current stream for which the rules have set the same labels.
type labelledStream struct {
	// added may be empty.
	added []labels.Label
	lines int
	bytes int
}

// noteLabels notes the labels that the rules have set for the next valid entry of the current stream.
func (c *validator) noteLabels(size int) {
	added := c.streamRules.Labelled()
	i := slices.IndexFunc(c.labelled, func(s labelledStream) bool { return slices.Equal(s.added, added) })
	if i < 0 {
		i = len(c.labelled)
		c.labelled = append(c.labelled, labelledStream{added: slices.Clone(added)})
	}
	c.labelled[i].lines++
	c.labelled[i].bytes += size
	c.labelledAs = append(c.labelledAs, i)
}

// keepLabelled keeps the valid entries of the current stream, which noteLabels has seen, under their labels.
func (c *validator) keepLabelled(sent *streamInfo, entries []wire.PushEntry) {
	for i, s := range c.labelled {
		info, own := sent, entries
		if len(s.added) > 0 {
			info = c.cache.withLabels(c.tenant, sent, s.added)
		}
		if s.lines < len(entries) {
			own = make([]wire.PushEntry, 0, s.lines)
			for k, as := range c.labelledAs {
				if as == i {
					own = append(own, entries[k])
				}
			}
		}
		c.keep(info, own, s.bytes)
	}
	c.labelled, c.labelledAs = c.labelled[:0], c.labelledAs[:0]
}

// withLabels returns the info for storing entries of a stream with more labels. It is cached for the sake of its rate.
func (c *streamCache) withLabels(tenant string, sent *streamInfo, added []labels.Label) *streamInfo {
	key := streamKey{text: tenant + sent.text + string(wire.AppendLabels(nil, added))} // No labelRules have the ID 0.
	c.mu.RLock()
	info, recent, ok := c.infos.Get(key)
	c.mu.RUnlock()
	if recent {
		return info
	}
	if !ok {
		all := labels.NewBuilder(sent.labels)
		for _, l := range added {
			all.Set(l.Name, l.Value)
		}
		stored := all.Labels()
		info = &streamInfo{labels: stored, text: writeapi.Text(stored), hash: labels.StableHash(stored)}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.infos.Put(key, info, int64(streamInfoBytes+len(key.text)+2*len(info.text)))
	return info
}
