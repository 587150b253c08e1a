package mcp

import (
	"cmp"
	"context"
	"slices"

	"logstore/internal/truncate"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// variantLines limits what is read of one pattern to tell its errors apart.
	variantLines = 10_000
	// maxVariantText is the number of bytes of an error that are compared.
	maxVariantText = 1000
	// manyVariants is the number of variants above which they are taken to differ in names.
	manyVariants = 20
)

// variant counts the lines of a pattern that have the same error.
type variant struct {
	// text is the error, or else the message of a warning or an error. It is empty for other lines.
	text  string
	lines int64
	last  entry
}

// variantSet adds up variants by a key. The last line of a key gives its text and its example.
type variantSet struct {
	list  []*variant
	byKey map[string]*variant
}

func (s *variantSet) add(key string, v variant) {
	if known := s.byKey[key]; known != nil {
		known.lines += v.lines
		if v.last.Timestamp > known.last.Timestamp {
			known.text = v.text
			known.last = v.last
		}
		return
	}
	s.byKey[key] = &v
	s.list = append(s.list, &v)
}

// variantsOf returns the different errors in the lines of a pattern, the most frequent first. A pattern of ordinary
// lines has one variant. The query selects the lines of the pattern, whose samples have the given step.
func (c *call) variantsOf(
	ctx context.Context, query *syntax.LogQuery, p *patterns.Pattern, step int64,
) ([]*variant, error) {
	var reader logline.Reader
	harmless := ofLevel("", p.Level).urgency == ordinary
	if harmless {
		until := model.Interval{Start: c.span.Start, End: min(c.span.End, p.Samples[len(p.Samples)-1].T+step)}
		last, err := c.entries(ctx, query, until, model.Backward, 1)
		if err != nil || len(last) == 0 {
			return nil, err
		}
		if errorOf(&reader, last[0]) == "" {
			return []*variant{{last: last[0]}}, nil
		}
	}

	source := sample.Source{Querier: c.deps.Querier}
	plan, err := source.Plan(ctx, sample.Request{Query: query, Ranges: []model.Interval{c.span}, Size: variantLines})
	if err != nil {
		return nil, err
	}
	if plan.Sampled {
		c.out.sampled = cmp.Or(c.out.sampled,
			"error counts within large patterns are estimates (shorten the range to find rare errors)")
	}

	set, messages := variantSet{byKey: map[string]*variant{}}, miner.New(miner.DefaultConfig())
	err = plan.Read(ctx, 0, func(lines []sample.Line) error {
		for _, l := range lines {
			e := newEntry(l.Stream, l.LogEntry)
			text := errorOf(&reader, e)
			if text == "" && !harmless {
				at := messages.Locate(e.Line)
				text = e.Line[at.From:at.To]
			}
			set.add(meaning.WithoutCertainVariables(truncate.Prefix(text, maxVariantText)), variant{text, l.Weight, e})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	querier.PassOn(ctx, source.Warnings())

	if len(set.list) > manyVariants {
		set.list = byTemplate(messages, set.list)
	}
	slices.SortStableFunc(set.list, func(a, b *variant) int { return cmp.Compare(b.lines, a.lines) })
	return set.list, nil
}

// byTemplate unites the variants to which an empty miner gives one template, so that one error with many names does not
// crowd out the other errors.
func byTemplate(m *miner.Miner, variants []*variant) []*variant {
	templates := make([]*miner.Template, len(variants))
	for i, v := range variants {
		templates[i] = m.Add(v.text, m.Len() < maxCounted).Template
	}

	set := variantSet{byKey: map[string]*variant{}}
	for i, v := range variants {
		if templates[i] != nil {
			v.text = templates[i].Current().Exact()
		}
		set.add(v.text, *v)
	}
	return set.list
}
