package pipeline

import (
	"fmt"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// labelFormat renames labels and fills them from templates, in the order written.
type labelFormat struct{ ops []formatOp }

type formatOp struct {
	name string
	from string
	f    *templatefunc.Template
	// wanted is set if the query needs the label, so that parsers have one less to find.
	wanted bool
}

type boundLabelFormat struct {
	s    *Stream
	ops  []boundOp
	data map[string]string
	// simple is set if no template needs the map of labels.
	snapshot bool
	values   []opValue
}

type boundOp struct {
	slot, from *slot
	f          *boundTemplate
	wanted     bool
}

type opValue struct {
	val string
	ok  bool
}

func newLabelFormat(st *syntax.LabelFormat, h parserHints) (stage, error) {
	out := &labelFormat{}
	for _, op := range st.Ops {
		wanted := h.stop > 0 && h.want.has(op.Name)
		if op.Rename {
			out.ops = append(out.ops, formatOp{name: op.Name, from: op.Value, wanted: wanted})
			continue
		}
		f, err := templatefunc.Parse("label", op.Value)
		if err != nil {
			return nil, fmt.Errorf("invalid template for label '%s': %w", op.Name, err)
		}
		out.ops = append(out.ops, formatOp{name: op.Name, f: f, wanted: wanted})
	}
	return out.bind, nil
}

func (l *labelFormat) bind(s *Stream) boundStage {
	b := &boundLabelFormat{s: s, data: map[string]string{}, values: make([]opValue, len(l.ops))}
	for _, op := range l.ops {
		bo := boundOp{slot: s.pin(op.name), wanted: op.wanted}
		if op.f == nil {
			bo.from = s.pin(op.from)
		} else {
			bo.f = bindTemplate(s, op.f)
			b.snapshot = b.snapshot || !bo.f.simple()
		}
		b.ops = append(b.ops, bo)
	}
	return b.process
}

// process renames before the first template, then runs all templates on the labels as they are there, and last does
// what is left in the order written: templates do not see each other.
func (l *boundLabelFormat) process(line []byte) ([]byte, bool) {
	first := 0
	for first < len(l.ops) && l.ops[first].f == nil {
		l.rename(&l.ops[first])
		first++
	}
	if first == len(l.ops) {
		return line, true
	}
	if l.snapshot {
		l.s.labelMap(l.data)
	}
	for i := first; i < len(l.ops); i++ {
		if l.ops[i].f != nil {
			l.values[i] = l.print(&l.ops[i], line)
		}
	}
	for i := first; i < len(l.ops); i++ {
		switch op := &l.ops[i]; {
		case op.f == nil:
			l.rename(op)
		case l.values[i].ok:
			l.fill(op, l.values[i].val)
		}
	}
	clear(l.values)
	if l.s.templates.Made() > keptBytes {
		clear(l.data)
	}
	return line, true
}

// fill sets a label, which parsers after the stage do not change.
func (l *boundLabelFormat) fill(op *boundOp, val string) {
	l.s.set(op.slot, catParsed, val)
	if val == "" {
		op.slot.removed = l.s.seq // an empty label counts as missing
	}
	if op.wanted && val != "" && op.slot.extracted != l.s.seq {
		l.s.found++
	}
	op.slot.extracted = l.s.seq
}

func (l *boundLabelFormat) rename(op *boundOp) {
	if op.from == op.slot {
		return
	}
	if v, _ := l.s.own(op.from); v != "" {
		l.fill(op, v)
		l.s.del(op.from)
	}
}

func (l *boundLabelFormat) print(op *boundOp, line []byte) opValue {
	start := len(l.s.arena)
	out, err := op.f.append(l.s.arena, line, l.data)
	if err != nil {
		l.s.setError(errTemplate, err.Error())
		return opValue{}
	}
	l.s.arena = out
	return opValue{val: text(out[start:len(out):len(out)]), ok: true}
}
