package mcp

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/patterns"
	"logstore/pkg/patterns/miner"
)

const (
	// variantLines and variantBytes limit what is read of one pattern to tell its errors apart.
	variantLines = 10_000
	variantBytes = 8 << 20
	// maxVariantText is the number of bytes of an error that are compared.
	maxVariantText = 1000
	// manyVariants is the number of variants above which they are taken to differ in names.
	manyVariants = 20
)

// variant counts the lines of a pattern that have the same error.
type variant struct {
	// text is the error, or else the message of a warning or an error. It is empty for other lines.
	text  string
	lines float64
	last  entry
}

// variantSet adds up variants by a key. The first variant of a key gives its text and its example.
type variantSet struct {
	list  []*variant
	byKey map[string]*variant
}

func (s *variantSet) add(key string, v variant) {
	if known := s.byKey[key]; known != nil {
		known.lines += v.lines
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
	read := func(from, to, limit int64) ([]entry, error) {
		span := model.Interval{Start: max(c.span.Start, from), End: min(c.span.End, to)}
		return c.entries(ctx, query, span, model.Backward, int(limit))
	}
	var reader logline.Reader
	end := p.Samples[len(p.Samples)-1].T + step
	harmless := ofLevel("", p.Level).urgency == ordinary
	if harmless {
		last, err := read(c.span.Start, end, 1)
		if err != nil || len(last) == 0 {
			return nil, err
		}
		if errorOf(&reader, last[0]) == "" {
			return []*variant{{last: last[0]}}, nil
		}
	}

	// If the lines are too many, each step gives an equal share of its lines. The counts of the pattern weigh them.
	lines, parts := max(1, p.Lines()), p.Samples
	most := min(variantLines, variantBytes/(p.Bytes()/lines+1))
	if lines <= most {
		step = end - parts[0].T
		parts = []patterns.Sample{{T: parts[0].T, Count: lines}}
	}

	set, messages := variantSet{byKey: map[string]*variant{}}, miner.New(miner.DefaultConfig())
	for _, part := range slices.Backward(parts) {
		limit := max(most*part.Count/lines, most/100) + 1
		found, err := read(part.T, part.T+step, limit)
		if err != nil {
			return nil, err
		}
		weight := 1.0
		if int64(len(found)) == limit {
			weight = float64(part.Count) / float64(limit)
			c.out.sampled = cmp.Or(c.out.sampled,
				"the errors within large patterns are estimates, and a shorter range also finds rare ones")
		}
		for _, e := range found {
			text := errorOf(&reader, e)
			if text == "" && !harmless {
				at := messages.Locate(e.Line)
				text = e.Line[at.From:at.To]
			}
			set.add(withoutVariables(truncate.Prefix(text, maxVariantText)), variant{text, weight, e})
		}
	}

	if len(set.list) > manyVariants {
		set.list = byTemplate(messages, set.list)
	}
	slices.SortStableFunc(set.list, func(a, b *variant) int { return cmp.Compare(b.lines, a.lines) })
	return set.list, nil
}

var (
	// codeName matches the word before the code of an error, and errorCode a code that needs no such word.
	codeName  = regexp.MustCompile(`(?i)^\W*(status|code|errno|error|http|sqlstate|signal|returned)\W*$`)
	errorCode = regexp.MustCompile(`^\W*([A-Z]+[-_]?|(status|code|errno)=)\d{1,5}\W*$`)
)

// withoutVariables removes paths and words with digits from an error, because IDs, addresses and durations do not make
// it another error. Codes stay.
func withoutVariables(text string) string {
	const longestCode = 8
	words := strings.Fields(text)
	for i, w := range words {
		if len(text) > longestCode && strings.ContainsAny(w, "/0123456789") && !errorCode.MatchString(w) &&
			(i == 0 || !codeName.MatchString(words[i-1])) {
			words[i] = miner.Wildcard
		}
	}
	return strings.Join(words, " ")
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
