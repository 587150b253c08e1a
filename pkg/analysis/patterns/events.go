package patterns

import (
	"cmp"
	"slices"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline/meaning"
)

// maxErrors is the number of different errors of one event above which they are taken to differ in names.
const maxErrors = 10

// eventKey identifies the entries without a body that have one level, event name and type of exception.
type eventKey struct {
	level  string
	filter string
}

// eventSeries counts such entries, or those of them with one error.
type eventSeries struct {
	series
	title  string
	filter string
	errors []*eventSeries
}

// trainEvent counts an entry without a body by its metadata. It reports false if the entry has neither a name nor an
// error, or if it needs a new pattern and create is not set.
func (m *Miner) trainEvent(l Line, counted Sample, create bool) bool {
	e := meaning.Read("", l.Metadata)
	if e.Event() == "" && e.Failure().Message.Text == "" {
		return false
	}
	key := eventKey{strings.Clone(l.Level), e.SameEvent()}
	all := m.events[key]
	if all == nil {
		if !create {
			return false
		}
		title := meaning.Title{Message: e.Event()}
		if class := e.Exception.Type.Value; class != "" {
			title.Exception = meaning.Typed(class, miner.Wildcard)
		}
		all = &eventSeries{title: strings.Clone(cmp.Or(title.String(), "exception")), filter: key.filter}
		m.events[key] = all
	}
	all.observe(counted)
	if len(all.errors) > maxErrors {
		return true
	}

	filter := e.SameError()
	i := slices.IndexFunc(all.errors, func(s *eventSeries) bool { return s.filter == filter })
	if i < 0 {
		title := meaning.Title{
			Exception: meaning.WithoutVariables(e.Exception.Head()),
			Message:   e.Event(),
			Error:     meaning.WithoutVariables(e.ErrorText()),
			Root:      meaning.WithoutVariables(e.Exception.Root()),
		}
		i = len(all.errors)
		all.errors = append(all.errors, &eventSeries{title: strings.Clone(title.String()), filter: filter})
	}
	all.errors[i].observe(counted)
	return true
}

// eventPatterns returns a pattern for each error of each event, or one for all errors of an event that has many.
func (m *Miner) eventPatterns() (out []Pattern) {
	for key, all := range m.events {
		list := all.errors
		if len(list) > maxErrors {
			list = []*eventSeries{all}
		}
		for _, s := range list {
			p := Pattern{Text: s.title, Message: s.title, Filter: s.filter, Level: key.level, Samples: s.samples}
			out = append(out, p)
		}
	}
	return out
}

// size returns the number of templates and events.
func (m *Miner) size() int { return m.templates.Len() + len(m.events) }
