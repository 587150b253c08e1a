package searchexpr

import (
	"cmp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
)

// Kind says where the values of a name are.
type Kind uint8

// The kinds of names.
const (
	// Field has the values of the first of these places that has the name: stream label, metadata, line, request.
	Field Kind = iota
	// StreamLabel is the label alone.
	StreamLabel
	// Service has the service of the stream, and the values of a Field.
	Service
	// Level has the level of the entry, and the values of a Field.
	Level
	// Severity has the values of a Field, or else the level of the entry.
	Severity
)

// Name is a name in a search.
type Name struct {
	// Typed is the name as the user wrote it, without quotes.
	Typed string
	// Label is its name among labels and metadata, and Key that among the fields of a line. They differ for a name
	// such as host_extracted, which reaches the field that a label hides, and for a name with characters
	// beyond ASCII, which only Key keeps.
	Label string
	Key   string
	Kind  Kind
}

var brackets = strings.NewReplacer("[]", "", "[*]", "")

// NameOf returns what a name means.
func NameOf(typed string) Name {
	path := []byte(brackets.Replace(typed))
	label := cmp.Or(string(logline.AppendName(nil, path)), "_")
	key := cmp.Or(string(logline.AppendSpelled(nil, path)), "_")
	name := Name{Typed: typed, Label: label, Key: cmp.Or(strings.TrimSuffix(key, "_extracted"), key)}

	switch {
	case typed == ServiceName:
		name.Kind = StreamLabel
	case strings.EqualFold(label, "service") || label == ServiceName:
		name.Kind = Service
	case strings.EqualFold(label, "level"):
		name.Kind = Level
	case strings.EqualFold(label, "severity"):
		name.Kind = Severity
	}
	return name
}

// IsDuration reports whether the name stands for the duration of an entry, in whatever field that is.
func (n *Name) IsDuration() bool { return n.Label == logline.Duration.String() }

// IsOfHidden reports whether the name reaches a hidden field, as host_extracted does.
func (n *Name) IsOfHidden() bool { return strings.HasSuffix(n.Label, logline.HiddenSuffix) }

// IsHiddenIn reports whether a stream has a value of its own under the key, which hides metadata of that name.
func (n *Name) IsHiddenIn(stream labels.Labels) bool { return n.Key == "service" || stream.Has(n.Key) }

// Scale returns the units that the name gives its numbers.
func (n *Name) Scale() Scale {
	return Scale{Time: logline.UnitOfName([]byte(n.Key)), Bytes: logline.BytesOfName([]byte(n.Key))}
}

// ServiceName is the label that the store gives each stream by default.
const ServiceName = "service_name"

// ServiceLabels are the labels that name the service of a stream, in order of preference.
var ServiceLabels = []string{
	ServiceName, "job", "app", "namespace", "container", "host", "filename", "application", "component",
}

// ServiceLabel returns the label that names the service of a stream. It is ServiceName if the stream has no such label.
func ServiceLabel(has func(name string) bool) string {
	return ServiceLabels[max(0, slices.IndexFunc(ServiceLabels, has))]
}

// ServiceOf returns the service of a stream, which may be empty.
func ServiceOf(stream labels.Labels) string { return stream.Get(ServiceLabel(stream.Has)) }

// CommonLabel returns the label that the most bytes have. Of equals it prefers ServiceLabels. names must not be empty.
func CommonLabel(names []string, bytes map[string]float64) string {
	rank := func(name string) uint { return uint(slices.Index(ServiceLabels, name)) } // Other labels come last.
	return slices.MinFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(bytes[b], bytes[a]), cmp.Compare(rank(a), rank(b)))
	})
}
