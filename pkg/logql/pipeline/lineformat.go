package pipeline

import (
	"fmt"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// boundLineFormat replaces the line by what a template prints.
type boundLineFormat struct {
	s    *Stream
	f    *boundTemplate
	data map[string]string
	out  []byte
	// field is set for a template of a single label.
	field *slot
}

func newLineFormat(st *syntax.LineFormat) (stage, error) {
	f, err := templatefunc.Parse("line", st.Template)
	if err != nil {
		return nil, fmt.Errorf("invalid line template: %w", err)
	}
	return func(s *Stream) boundStage {
		b := &boundLineFormat{s: s, f: bindTemplate(s, f), data: map[string]string{}}
		if segs := b.f.segments; b.f.simple() && len(segs) == 1 {
			b.field = segs[0].slot
		}
		return b.process
	}, nil
}

func (l *boundLineFormat) process(line []byte) ([]byte, bool) {
	if l.field != nil {
		v, _ := l.s.get(l.field)
		return raw(v), true
	}
	if !l.f.simple() {
		l.s.labelMap(l.data)
	}
	out, err := l.f.append(l.out[:0], line, l.data)
	if l.s.templates.Made() > keptBytes {
		clear(l.data)
	}
	if err != nil {
		l.s.setError(errTemplate, err.Error())
		return line, true
	}
	if l.out = out; cap(out) > keptBytes {
		l.out = nil
	}
	return out, true
}
