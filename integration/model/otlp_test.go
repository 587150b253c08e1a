//go:build linux

package model

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"

	"github.com/prometheus/prometheus/model/labels"
)

// asOTLP is the variant of a push that exports its lines by OTLP. They must be stored as after any other push, so a
// batch that is repeated in the other protocol counts once.
const asOTLP = "otlp"

// resourcesAsLabels is the rule that makes a stream of the attributes of a resource.
var resourcesAsLabels = []any{map[string]any{"action": "index_label", "regex": ".+"}}

type otlpValue struct {
	Text string `json:"stringValue"`
}

type otlpAttribute struct {
	Key   string    `json:"key"`
	Value otlpValue `json:"value"`
}

type otlpRecord struct {
	Time       string          `json:"timeUnixNano"`
	Body       otlpValue       `json:"body"`
	Attributes []otlpAttribute `json:"attributes,omitempty"`
}

type otlpScope struct {
	Records []otlpRecord `json:"logRecords"`
}

type otlpStream struct {
	Resource struct {
		Attributes []otlpAttribute `json:"attributes"`
	} `json:"resource"`
	Scopes [1]otlpScope `json:"scopeLogs"`
}

// exportBody returns an export of lines. No two lines of a batch are equal, so all keep their timestamps.
func exportBody(lines []*line) []byte {
	var streams []*otlpStream
	byLabels := map[string]*otlpStream{}
	for _, l := range lines {
		sent := l.sentStream()
		s := byLabels[sent.String()]
		if s == nil {
			s = &otlpStream{}
			sent.Range(func(label labels.Label) {
				s.Resource.Attributes = append(s.Resource.Attributes, otlpAttribute{label.Name, otlpValue{label.Value}})
			})
			byLabels[sent.String()], streams = s, append(streams, s)
		}
		record := otlpRecord{Time: strconv.FormatInt(l.Timestamp, 10), Body: otlpValue{l.Line}}
		for _, p := range l.Metadata {
			record.Attributes = append(record.Attributes, otlpAttribute{p.Name, otlpValue{p.Value}})
		}
		s.Scopes[0].Records = append(s.Scopes[0].Records, record)
	}
	body, _ := json.Marshal(map[string]any{"resourceLogs": streams})
	return body
}

// sendLines pushes lines in the protocol of a variant.
func (w *world) sendLines(m *member, tenant string, lines []*line, variant string) response {
	if variant != asOTLP {
		return w.send(m, tenant, http.MethodPost, "/loki/api/v1/push", nil, pushBody(lines, variant))
	}
	w.count("exports by OTLP")
	r := w.send(m, tenant, http.MethodPost, "/otlp/v1/logs", nil, exportBody(lines))
	if r.status == http.StatusOK && !bytes.Contains(r.body, []byte("rejectedLogRecords")) {
		r.status = http.StatusNoContent // That is how other pushes are acknowledged.
	}
	return r
}
