package blockplan

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/pipeline"
)

// maxInPlace is the size up to which filtering the lines of a block costs no more than finding its columns.
const maxInPlace = 4 << 10

var (
	blocksInPlace    = shortcut.New("block: read in the cache of copies")
	tinyChunksSwitch = shortcut.NewSwitch("tiny-chunks")
)

// mayBeCopied reports whether Read may return the block of a chunk uncompressed, from a copy.
func mayBeCopied(index logql.BlockIndex) bool {
	return len(index.Blocks()) == 1 && index.Size(0) <= skipindex.MaxTinyBytes
}

// excludesTiny is Excludes for the next chunk of a log query, if that is tiny. Its skip index and its copy have mostly
// come with those of other chunks since the query began.
func (p *Planner) excludesTiny(stream labels.Labels, c *Chunk) bool {
	if p.needs.Detail != Entries || p.needs.Pipeline == nil || !p.needs.Pipeline.FiltersLines() {
		return false
	}
	if _, stored := c.Identity().Ref(); !stored || tinyChunksSwitch.Off() {
		return false
	}
	stats := c.Sizes(logql.BlockStats)
	if !stats.Exact() || stats.Blocks != 1 || stats.LineBytes > skipindex.MaxTinyBytes {
		return false
	}
	_, ruledOut := p.Excludes(stream, []Chunk{*c})
	return ruledOut > 0
}

// readsInPlace reports whether the query scans tiny blocks where they are cached.
func (n *Needs) readsInPlace() bool {
	if tinyChunksSwitch.Off() {
		return false
	}
	return n.Detail == Samples && (n.Columns == nil || !n.Columns.hasSlowStage())
}

// hasSlowStage reports whether a column replaces more than line filters and the parsers of JSON and logfmt.
func (c *ColumnSource) hasSlowStage() bool {
	return slices.ContainsFunc(c.Columns, func(spec pipeline.ColumnSpec) bool {
		return spec.Parts() == 0 && !spec.OfLineFilters() && !spec.Optional()
	})
}

func (c *ColumnSource) filtersLines() bool {
	return slices.ContainsFunc(c.Columns, func(spec pipeline.ColumnSpec) bool { return spec.OfLineFilters() })
}

// readInPlace gives the plan of a tiny chunk its cached block. A goroutine for the fetch would cost more than the scan.
func (p *Planner) readInPlace(stream labels.Labels, plan *Plan) {
	if !p.inPlace || len(plan.Steps) != 1 {
		return
	}
	s := &plan.Steps[0]
	if !s.Unread() || s.Described.LineBytes > maxInPlace {
		return
	}
	if s.Block = plan.Index.CachedBlock(p.needs.Pins); s.Block != nil {
		s.pinned = true
		p.useHeader(stream, s)
		blocksInPlace.Taken(1)
	}
}
