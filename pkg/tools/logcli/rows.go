package logcli

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/tools/client"
)

const (
	// leastConstant is the number of entries of a stream that show an attribute to be the same throughout.
	leastConstant = 5
	// maxAttribute is the number of bytes of an attribute that a row shows.
	maxAttribute = 200
)

// asRows lays out entries for a person, as the web page does. The labels are only those of the stream, and the level.
// The line is followed by the error, the request, the duration, the record's own attributes, the other attributes that
// differ between rows, and the exception.
func (p *printer) asRows(entries []client.Entry) []client.Entry {
	if p.constant == nil {
		p.findConstant(entries)
	}
	p.compareStreams(entries)
	p.compareResources(entries)
	rows := slices.Clone(entries)
	for i := range rows {
		if e := &rows[i]; e.Stream != nil {
			e.Line, e.Labels = p.rowText(e), p.rowLabels(e)
		}
	}
	return rows
}

// metadataOf returns the labels of an entry that are not those of its stream.
func metadataOf(e *client.Entry) map[string]string {
	metadata := maps.Clone(e.Labels)
	maps.DeleteFunc(metadata, func(name, _ string) bool { return e.Stream == nil || e.Stream[name] != "" })
	return metadata
}

// serviceStreams has the first stream of a service, and the labels in which its other streams differ from that.
type serviceStreams struct {
	first   map[string]string
	differs map[string]bool
}

// compareStreams finds the labels that tell the streams of a service apart, such as the environment or the pod.
func (p *printer) compareStreams(entries []client.Entry) {
	if p.services == nil {
		p.services = map[string]serviceStreams{}
	}
	for i := range entries {
		stream := entries[i].Stream
		s, ok := p.services[stream[searchexpr.ServiceName]]
		if !ok {
			s = serviceStreams{first: stream, differs: map[string]bool{}}
			p.services[stream[searchexpr.ServiceName]] = s
		}
		for _, set := range []map[string]string{s.first, stream} {
			for name := range set {
				s.differs[name] = s.differs[name] || stream[name] != s.first[name]
			}
		}
	}
}

// noteCuts says once how to see the stack traces and long values that rows leave out.
func (p *printer) noteCuts(e *client.Entry, m *meaning.Entry, attributes []string) {
	if p.quiet || p.notedCuts {
		return
	}
	isLong := func(name string) bool { return len(e.Labels[name]) > maxAttribute }
	isCut := func(f meaning.Field, shown string) bool {
		return f.InMetadata && shown != strings.Join(strings.Fields(meaning.WithoutEscapes(f.Value)), " ")
	}
	x := &m.Exception
	p.notedCuts = x.Stack.InMetadata || slices.ContainsFunc(attributes, isLong) ||
		isCut(m.Error, m.ErrorText()) || isCut(x.Message, meaning.OneLine(x.Message.Value))
	if p.notedCuts {
		p.io.Notef("Stack traces and long attributes are shortened. -output=jsonl shows them whole.")
	}
}

// rowLabels returns the labels before the message. Of the resource of an OpenTelemetry record only the service stays,
// and what tells its streams apart.
func (p *printer) rowLabels(e *client.Entry) map[string]string {
	isRecord := false
	for name := range metadataOf(e) {
		isRecord = isRecord || name != logline.DetectedLevel && meaning.NamesBackground(name)
	}
	out, differs := maps.Clone(e.Stream), p.services[e.Stream[searchexpr.ServiceName]].differs
	maps.DeleteFunc(out, func(name, _ string) bool {
		return isRecord && name != searchexpr.ServiceName && meaning.NamesBackground(name) && !differs[name]
	})
	if level := e.Labels[logline.DetectedLevel]; level != "" {
		out[logline.DetectedLevel] = level
	}
	return out
}

// findConstant finds the attributes that are the same throughout each stream, and prints them once.
func (p *printer) findConstant(entries []client.Entry) {
	p.constant = map[string]map[string]string{}
	byStream := map[string][]*client.Entry{}
	for i := range entries {
		key := client.FormatLabels(entries[i].Stream)
		byStream[key] = append(byStream[key], &entries[i])
	}
	for _, key := range slices.Sorted(maps.Keys(byStream)) {
		stream := byStream[key]
		if len(stream) < leastConstant {
			continue
		}
		first, same := stream[0], map[string]string{}
		m := meaning.Read(first.Line, labels.FromMap(p.shown(metadataOf(first))))
		for _, name := range m.Attributes(labels.FromMap(first.Stream)) {
			differs := func(e *client.Entry) bool { return e.Labels[name] != first.Labels[name] }
			if !slices.ContainsFunc(stream, differs) {
				same[name] = first.Labels[name]
			}
		}
		p.constant[key] = same
		if len(same) > 0 && !p.quiet && !p.noLabels {
			service := searchexpr.ServiceOf(labels.FromMap(first.Stream))
			p.io.Notef("Common attributes of %s: %s", service, client.FormatLabels(same))
		}
	}
}

func (p *printer) rowText(e *client.Entry) string {
	metadata := p.shown(metadataOf(e))
	m := meaning.Read(e.Line, labels.FromMap(metadata))
	names := p.attributes(e, m, metadata)
	p.noteCuts(e, m, names)
	first, below, multiline := strings.Cut(e.Line, "\n")
	parts := []string{strings.TrimSuffix(first, "\r")}
	if m.Message.InMetadata {
		parts = []string{m.Message.Value, parts[0]}
	}
	if m.Error.InMetadata {
		parts = append(parts, m.Error.Name+"="+strconv.Quote(m.ErrorText()))
	}
	if request := m.Request(); request.InMetadata {
		parts = append(parts, request.String())
	}
	switch d := m.Duration(labels.FromMap(e.Stream)); {
	case d.Name == "" || metadata[d.Name] != d.Value: // The line has it.
	case d.HasUnit():
		parts = append(parts, quantity(d.In(time.Second), "s"))
	default:
		parts = append(parts, attribute(d.Name, d.Value))
	}
	if !p.noLabels {
		for i, name := range names {
			names[i] = attribute(name, e.Labels[name])
		}
		parts = append(parts, strings.Join(names, " "))
	}

	lines := []string{strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "  ")}
	if multiline {
		lines = append(lines, below)
	}
	for _, line := range m.Exception.Lines() {
		switch {
		case !m.Exception.InMetadata() || strings.Contains(e.Line, line):
		case lines[0] == "":
			lines[0] = line
		default:
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// attributes names the record's own attributes, and those of its resource that differ between rows or that the search
// names.
func (p *printer) attributes(e *client.Entry, m *meaning.Entry, metadata map[string]string) []string {
	stream := client.FormatLabels(e.Stream)
	constant := p.constant[stream]
	names := m.Attributes(labels.FromMap(e.Stream))
	names = slices.DeleteFunc(names, func(name string) bool { return constant[name] == e.Labels[name] })
	// Without a message, the exception is quoted from its stack trace, which may name another type.
	if x := &m.Exception; x.Type.InMetadata && x.Message.Name == "" && !strings.Contains(x.Head(), x.Type.Value) {
		names = append(names, x.Type.Name)
	}
	names = append(names, p.resources[stream].varyingIn(metadata)...)
	for _, searched := range p.searched {
		name := searched.Label
		isHidden := e.Labels[name] != "" && meaning.NamesBackground(name) && p.rowLabels(e)[name] == ""
		if isHidden && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func attribute(name, value string) string {
	if value = meaning.Shorten(value, maxAttribute); strings.ContainsAny(value, " \t\r\n") {
		value = strconv.Quote(value)
	}
	return name + "=" + value
}
