package patterns

import (
	"cmp"
	"slices"
	"strings"
)

// Pattern is a kind of lines, with their counts within a time range.
type Pattern struct {
	// Text is the pattern of whole lines, for the filter |>.
	Text  string
	Level string
	// Filter is set for entries without a body. It has the stages that select them, and Text only names them.
	Filter string
	// Exact is Text with the numbers and other variables of the message, if all lines agree on them.
	Exact string
	// Message is the part of the pattern that tells people what the lines are about.
	Message string
	// Path is the part of Text that is the path of a request, for lines of an access log.
	Path string
	// Services are the sorted names of the services that wrote the lines.
	Services []string
	// Samples are in ascending order of time.
	Samples []Sample
	// Previous is the number of lines in the time range before, if Request.Compare is set.
	Previous int64
	// Selection is set if Request.Select is.
	Selection Selection
	// Wildcards describe those of Message, if Request.Wildcards is set.
	Wildcards []Wildcard

	// route is the part of Text from the method or the key before the path to the byte after it.
	route string
	// shortened is set if the last wildcard of the path has replaced several segments.
	shortened bool
	// examples are some of its lines.
	examples []string
}

// Sample counts the lines in the step that begins at T, in nanoseconds.
type Sample struct {
	T     int64
	Count int64
	Bytes int64
}

func (s *Sample) add(other Sample) {
	s.Count += other.Count
	s.Bytes += other.Bytes
}

// Lines returns the number of the pattern's lines.
func (p *Pattern) Lines() int64 { return p.sum().Count }

// Bytes returns the size of the pattern's lines, without their labels and metadata.
func (p *Pattern) Bytes() int64 { return p.sum().Bytes }

func (p *Pattern) sum() (sum Sample) {
	for _, s := range p.Samples {
		sum.add(s)
	}
	return sum
}

// Merge merges the patterns with the same text, level, message and filter, and sorts by lines, highest first.
func Merge(patterns []Pattern) []Pattern {
	type id struct{ text, level, message, filter string }
	index := map[id]int{}
	var out []Pattern
	for _, p := range patterns {
		k := id{p.Text, p.Level, p.Message, p.Filter}
		i, ok := index[k]
		if !ok {
			index[k] = len(out)
			p.Services = slices.Clone(p.Services)
			p.examples = slices.Clip(p.examples)
			out = append(out, p)
			continue
		}
		if out[i].Exact != p.Exact {
			out[i].Exact = ""
		}
		out[i].shortened = out[i].shortened || p.shortened
		out[i].Samples = addSamples(out[i].Samples, p.Samples)
		out[i].Services = append(out[i].Services, p.Services...)
		out[i].examples = append(out[i].examples, p.examples...)
	}
	for i := range out {
		slices.Sort(out[i].Services)
		out[i].Services = slices.Compact(out[i].Services)
	}
	sortByLines(out)
	return out
}

func sortByLines(patterns []Pattern) {
	slices.SortFunc(patterns, func(a, b Pattern) int {
		return cmp.Or(cmp.Compare(b.Lines(), a.Lines()), strings.Compare(a.Text, b.Text),
			strings.Compare(a.Level, b.Level), strings.Compare(a.Message, b.Message),
			strings.Compare(a.Filter, b.Filter))
	})
}

// addSamples returns the sum of two lists of samples, and changes neither.
func addSamples(a, b []Sample) []Sample {
	out := make([]Sample, 0, max(len(a), len(b)))
	for len(a) > 0 || len(b) > 0 {
		switch {
		case len(b) == 0 || len(a) > 0 && a[0].T < b[0].T:
			out, a = append(out, a[0]), a[1:]
		case len(a) == 0 || b[0].T < a[0].T:
			out, b = append(out, b[0]), b[1:]
		default:
			sum := a[0]
			sum.add(b[0])
			out, a, b = append(out, sum), a[1:], b[1:]
		}
	}
	return out
}
