package pipeline

import (
	"errors"
	"fmt"

	"logstore/internal/cpupool"
	"logstore/internal/truncate"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// regexpParser extracts the named groups of a regular expression.
type regexpParser struct {
	hints parserHints
	re    *cpupool.Regexp
	names []string
	// required is in every line that matches; nil if there is no such thing.
	required *linematch.Scan
}

type boundRegexp struct {
	extractor
	p      *regexpParser
	groups []regexpGroup
}

type regexpGroup struct {
	index int
	key   key
}

func newRegexpParser(st *syntax.RegexpParser, h parserHints) (stage, error) {
	re, err := cpupool.CompileRegexp(st.Pattern)
	if err != nil {
		return nil, err
	}
	if re.Plain.NumSubexp() == 0 {
		return nil, errors.New("at least one named capture must be supplied")
	}
	p := &regexpParser{hints: h, re: re, names: make([]string, re.Plain.NumSubexp()+1)}
	seen := map[string]bool{}
	for i, name := range re.Plain.SubexpNames() {
		if name == "" {
			continue
		}
		if name = Sanitize(name, true); name == "" {
			continue
		}
		if seen[name] {
			return nil, fmt.Errorf("duplicate extracted label name '%s'", truncate.Short(name))
		}
		seen[name] = true
		p.names[i] = name
	}
	if len(seen) == 0 {
		return nil, errors.New("at least one named capture must be supplied")
	}
	if h.nothing {
		return nil, nil
	}
	filter, err := linematch.NewFilter(&syntax.LineFilter{
		Op:           syntax.LineMatches,
		Alternatives: []syntax.LineMatch{{Text: st.Pattern}},
	})
	if err != nil {
		return nil, err
	}
	p.required = filter.Required()
	return p.bind, nil
}

func (p *regexpParser) bind(s *Stream) boundStage {
	b := &boundRegexp{extractor: extractor{s: s, hints: &p.hints}, p: p}
	for i, name := range p.names {
		if name == "" {
			continue
		}
		g := regexpGroup{index: i, key: b.key(name)}
		if g.key.skip {
			continue
		}
		s.pin(name)
		s.pin(name + extractedSuffix)
		b.groups = append(b.groups, g)
	}
	return b.process
}

func (r *boundRegexp) process(line []byte) ([]byte, bool) {
	if len(r.groups) == 0 || r.done() {
		return line, true
	}
	if r.p.required != nil && !r.p.required.In(line) {
		return line, true
	}
	m := r.p.re.Find(r.s.cpu, line)
	if m == nil {
		return line, true
	}
	for i := range r.groups {
		g := &r.groups[i]
		val := ""
		if from := m[2*g.index]; from >= 0 {
			val = text(line[from:m[2*g.index+1]])
		}
		switch r.put(&g.key, val) {
		case giveUp:
			return nil, false
		case enough:
			return line, true
		}
	}
	return line, true
}
