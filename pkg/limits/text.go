package limits

import (
	"reflect"

	"logstore/internal/blocks"
)

// Values returns the limits as in Loki's JSON: by their keys, with durations and sizes as text, secrets redacted. The OTLP
// rules are those in effect, including the default labels.
func (l *Limits) Values() map[string]any {
	shown := *l
	otlp := &shown.OTLPConfig
	if labels := otlp.DefaultIndexLabels; !otlp.ResourceAttributes.IgnoreDefaults && len(labels) > 0 {
		rules := otlp.ResourceAttributes.AttributesConfig
		otlp.ResourceAttributes.AttributesConfig = append(rules[:len(rules):len(rules)],
			OTLPAttributes{Action: OTLPIndexLabel, Attributes: labels})
	}
	return blocks.Values(reflect.ValueOf(shown), reflect.Value{})
}
