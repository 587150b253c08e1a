package ingestrules

import (
	"slices"
	"strings"
	"unicode"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/push/wire"
)

// MaskLabels masks the OTLP attributes that have become the labels of the bound stream. It returns the masked labels,
// or nil if none has changed. It must precede Apply.
//
// Only an expression that names an attribute masks it. Detectors and other expressions leave labels alone, because a
// false match, such as the instance worker@host.example, would merge streams and change what selectors find. The labels
// belong to all entries, so the filters of a rule do not count here.
func (s *Stream) MaskLabels(attributes *wire.LabelAttributes) (masked []labels.Label) {
	set, buf := attributes.Labels, &s.scratch
	for i := range s.rules {
		r := &s.rules[i]
		if r.masker == nil || r.masker.expression == nil {
			continue
		}
		for j := range set {
			value := bytesOf(set[j].Value)
			buf.names = attributes.Names.Append(buf.names[:0], j)
			spans := r.masker.expression.findInLabel(value, set[j].Name, buf.names, buf)
			value, replaced := buf.replace(value, spans)
			r.labelBytes += replaced
			if replaced > 0 && !r.DryRun {
				if masked == nil {
					masked = slices.Clone(set)
					set = masked
				}
				set[j].Value = stringOf(value)
			}
		}
	}
	if masked != nil {
		s.storedHash = mix(s.tenantHash, xxhash.Sum64(wire.AppendLabels(nil, masked)))
	}
	return masked
}

// findInLabel is findNamed for an expression that names the attribute. An expression such as \S{32,} or name=(\S+)
// matches k8s.pod.name=… by chance, which shows in that it finds the same under a scrambled name.
func (x *expression) findInLabel(value []byte, stored string, sent []string, buf *scratch) []span {
	spans := x.findNamed(nil, value, stored, sent, buf)
	if len(spans) == 0 {
		return nil
	}
	others := make([]string, len(sent))
	for i, name := range sent {
		others[i] = scramble(name)
	}
	if slices.Equal(spans, x.findNamed(nil, value, scramble(stored), others, buf)) {
		return nil
	}
	return spans
}

// scramble replaces the letters of a name, except for a last word that most names of resources have.
func scramble(name string) string {
	end := len(name)
	if i := strings.LastIndexAny(name, "._"); i > 0 && (name[i+1:] == "name" || name[i+1:] == "id") {
		end = i
	}
	return scrambleLetters(name[:end]) + name[end:]
}

func scrambleLetters(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) {
			return 'q'
		}
		return r
	}, name)
}
