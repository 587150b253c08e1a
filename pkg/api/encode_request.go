package api

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// flagRequests adds the request of each entry to its categorized labels, so that the page need not read access logs.
const flagRequests = "read-requests"

// request appends the member "request" to an open object, if the entry has one.
func (e *encoder) request(en *engine.LogEntry) {
	var reader logline.Reader
	request, ok := reader.Request([]byte(en.Line), logline.Parts)
	if !ok {
		var meta []model.Pair
		en.Metadata.Range(func(l labels.Label) { meta = append(meta, model.Pair{Name: l.Name, Value: l.Value}) })
		request = pipeline.MetadataRequest(meta, logline.Path)
	}
	if request.Status == 0 {
		return
	}

	if !en.Metadata.IsEmpty() || !en.Parsed.IsEmpty() {
		e.raw(",")
	}
	if request.InText {
		e.raw(`"request":{"in":"text"`)
	} else {
		e.raw(`"request":{"in":"fields"`)
	}
	for part := range logline.Parts {
		if value := request.Append(nil, part); len(value) > 0 {
			e.raw(`,"` + part.String() + `":`)
			e.string(string(value))
		}
	}
	e.raw("}")
}
