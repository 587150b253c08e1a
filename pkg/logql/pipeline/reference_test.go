package pipeline

import (
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/grafana/regexp"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// referenceLine is a line in the simplest implementation of the stages: labels are a map, every parser extracts
// everything, and nothing is cached.
type referenceLine struct {
	t      *testing.T
	line   string
	stream map[string]string
	labels map[string]string
	// taken are the names of labels of the stream and the metadata that were not removed.
	taken map[string]bool
	// unsure is set where this implementation is too simple: of an invalid object, the fields before the error count.
	unsure bool
}

func newReferenceLine(t *testing.T, line string, stream map[string]string, meta []model.Pair) *referenceLine {
	r := &referenceLine{t: t, line: line, stream: stream, taken: map[string]bool{}, labels: maps.Clone(stream)}
	for name := range stream {
		r.taken[name] = true
	}
	for _, m := range meta {
		if m.Value == "" {
			continue
		}
		name := m.Name
		if _, ok := stream[name]; ok {
			name += extractedSuffix
		}
		r.taken[name] = true
		r.labels[name] = m.Value
	}
	return r
}

// run reports whether the line is kept.
func (r *referenceLine) run(stages []syntax.Stage) bool {
	for _, st := range stages {
		ok := true
		switch st := st.(type) {
		case *syntax.LineFilter:
			ok = plainly(r.t, []syntax.Stage{st}, r.line)
		case *syntax.LabelFilterStage:
			ok = r.holds(st.Filter)
		case *syntax.JSONParser:
			// Control characters may be in strings unescaped, which Go's decoder does not allow.
			line := strings.ReplaceAll(r.line, "\x1b", `\u001b`)
			fields, valid := referenceJSON(line)
			if !valid {
				r.unsure = r.unsure || strings.HasPrefix(line, "{")
				r.labels[errorLabel] = errJSON
			}
			r.extract(fields)
		case *syntax.LogfmtParser:
			r.extract(referenceLogfmt(r.line))
		case *syntax.RegexpParser:
			r.extract(referenceRegexp(st.Pattern, r.line))
		case *syntax.PatternParser:
			r.extract(r.pattern(st.Pattern))
		case *syntax.Decolorize:
			r.line = colours.ReplaceAllString(r.line, "")
		case *syntax.Drop:
			for _, item := range st.Items {
				r.drop(item.Name)
			}
		case *syntax.Keep:
			for name := range maps.Clone(r.labels) {
				kept := name == errorLabel
				for _, item := range st.Items {
					kept = kept || item.Name == name
				}
				if !kept {
					r.drop(name)
				}
			}
		case *syntax.LabelFormat:
			r.format(st)
		case *syntax.LineFormat:
			r.line = r.expand(st.Template, maps.Clone(r.labels))
		default:
			r.t.Fatalf("stage %T", st)
		}
		if !ok {
			return false
		}
	}
	return true
}

func (r *referenceLine) drop(name string) {
	delete(r.labels, name)
	delete(r.taken, name)
}

// extract adds the fields that a parser found, unless the label exists.
func (r *referenceLine) extract(fields map[string]string) {
	for name, value := range fields {
		if r.taken[name] && r.labels[name] != "" {
			name += extractedSuffix
		}
		if r.labels[name] == "" { // an empty label counts as missing
			r.labels[name] = value
		}
	}
}

func (r *referenceLine) holds(f syntax.LabelFilter) bool {
	switch f := f.(type) {
	case *syntax.StringFilter:
		return f.Matcher.Matches(r.labels[f.Matcher.Name])
	case *syntax.NumberFilter:
		text := r.labels[f.Name]
		if text == "" {
			return false
		}
		v, err := strconv.ParseFloat(text, 64)
		if err != nil {
			if r.labels[errorLabel] == "" {
				r.labels[errorLabel] = errLabelFilter
			}
			return true
		}
		return f.Op == syntax.CompareGreater && v > f.Value || f.Op == syntax.CompareLess && v < f.Value || f.Op == syntax.CompareNotEqual && v != f.Value
	case *syntax.AndFilter:
		return r.holds(f.Left) && r.holds(f.Right)
	case *syntax.OrFilter:
		return r.holds(f.Left) || r.holds(f.Right)
	}
	r.t.Fatalf("filter %T", f)
	return false
}

func (r *referenceLine) format(st *syntax.LabelFormat) {
	var before map[string]string
	for _, op := range st.Ops {
		if op.Rename {
			if v := r.labels[op.Value]; v != "" {
				r.drop(op.Value)
				r.labels[op.Name] = v
			}
			continue
		}
		if before == nil {
			before = maps.Clone(r.labels)
		}
		r.labels[op.Name] = r.expand(op.Value, before)
		if r.labels[op.Name] == "" {
			delete(r.taken, op.Name) // an empty label counts as missing
		}
	}
}

// expand replaces {{.name}} and {{__line__}}.
func (r *referenceLine) expand(template string, from map[string]string) string {
	out := ""
	for {
		before, rest, ok := strings.Cut(template, "{{")
		out += before
		if !ok {
			return out
		}
		var name string
		name, template, _ = strings.Cut(rest, "}}")
		if name == "__line__" {
			out += r.line
		} else {
			out += from[strings.TrimPrefix(name, ".")]
		}
	}
}

// referenceRegexp returns the named groups of the first match.
func referenceRegexp(pattern, line string) map[string]string {
	re := regexp.MustCompile(pattern)
	m := re.FindStringSubmatch(line)
	if m == nil {
		return nil
	}
	fields := map[string]string{}
	for i, name := range re.SubexpNames() {
		if name != "" {
			fields[name] = m[i]
		}
	}
	return fields
}

// pattern returns the captures: each has the text up to the next literal, or all of the rest if that is missing.
func (r *referenceLine) pattern(expr string) map[string]string {
	parts, err := syntax.SplitPattern(expr)
	require.NoError(r.t, err)
	fields := map[string]string{}
	if r.line == "" {
		return nil
	}
	rest := r.line
	for i, part := range parts {
		if !part.Capture {
			if i == 0 && !strings.HasPrefix(rest, part.Literal) {
				return nil
			}
			if i == 0 {
				rest = rest[len(part.Literal):]
			}
			continue // removed together with the capture before it
		}
		value, found := rest, false
		if i+1 < len(parts) {
			value, rest, found = strings.Cut(rest, parts[i+1].Literal)
		}
		if part.Name != "_" {
			fields[part.Name] = value
		}
		if !found {
			break
		}
	}
	return fields
}
