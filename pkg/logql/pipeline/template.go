package pipeline

import "logstore/pkg/logql/templatefunc"

// keptBytes is how much memory a stage or a Stream keeps for the next line: there are many of them.
const keptBytes = 64 << 10

// boundTemplate is a template of one Stream. A simple template reads the slots of its labels, without text/template.
type boundTemplate struct {
	s        *Stream
	segments []boundSegment
	// runner is nil for a simple template.
	runner *templatefunc.Runner
}

type boundSegment struct {
	text string
	slot *slot
	line bool
}

func bindTemplate(s *Stream, t *templatefunc.Template) *boundTemplate {
	b := &boundTemplate{s: s}
	segments, simple := t.Segments()
	if !simple {
		b.runner = templatefunc.NewRunner(t, s.p.regexps)
	}
	for _, seg := range segments {
		bs := boundSegment{text: seg.Text, line: seg.Line}
		if seg.Label != "" {
			bs.slot = s.pin(seg.Label)
		}
		b.segments = append(b.segments, bs)
	}
	return b
}

func (b *boundTemplate) simple() bool { return b.runner == nil }

// append runs the template and appends what it prints to dst. data holds the labels; for simple templates it is not
// used.
func (b *boundTemplate) append(dst, line []byte, data map[string]string) ([]byte, error) {
	budget := &b.s.templates
	if !b.simple() {
		return b.runner.Append(b.s.cpu, dst, templatefunc.Entry{Line: line, Timestamp: b.s.ts, Labels: data}, budget)
	}

	start := len(dst)
	most := start + budget.Room()
	for i := range b.segments {
		seg := &b.segments[i]
		next := seg.text
		switch {
		case seg.line:
			next = text(line)
		case seg.slot != nil:
			next, _ = b.s.get(seg.slot)
		}
		if len(dst)+len(next) > most {
			budget.Add(len(dst) - start)
			return dst[:start], templatefunc.ErrOutput
		}
		dst = append(dst, next...)
	}
	budget.Add(len(dst) - start)
	return dst, nil
}

// templateNeeds returns the labels that a template reads.
func templateNeeds(name, text string) (needs, error) {
	names, all, err := templatefunc.ReadsLabels(name, text)
	return needs{all: all, names: names}, err
}

// release forgets the texts of a line of which much was made. The results of the line are copies.
func (s *Stream) release() {
	if s.templates.Made() <= keptBytes {
		return
	}
	for _, sl := range s.touched {
		sl.val = ""
	}
	s.arena = nil
	s.results = newResultCache()
}

// labelMap fills m with the labels of the line, errors included.
func (s *Stream) labelMap(m map[string]string) {
	clear(m)
	s.eachLabel(func(sl *slot, _ category, val string) { m[sl.name] = val })
	if s.err != "" {
		m[errorLabel] = s.err
	}
	if s.details != "" {
		m[errorDetailsLabel] = s.details
	}
}
