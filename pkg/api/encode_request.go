package api

import (
	"bytes"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// flagRequests adds the meaning, the request and the pairs of each entry to its categorized labels, so that the page
// need not read access logs and plain text.
const flagRequests = "read-requests"

// maxPairs bounds the pairs that are sent with an entry.
const maxPairs = 200

// reading appends the members of flagRequests to the open object of an entry's categorized labels.
func (e *encoder) reading(stream labels.Labels, en *engine.LogEntry) {
	var reader logline.Reader
	line := []byte(en.Line)
	follows := !en.Metadata.IsEmpty() || !en.Parsed.IsEmpty()
	follows = e.meaning(stream, en, follows) || follows
	follows = e.request(&reader, line, en.Metadata, follows) || follows
	e.pairs(&reader, line, follows)
}

// pairs appends the member "pairs", unless the parsers of LogQL find the fields of the line as searches do. follows is
// set if the object has a member already.
func (e *encoder) pairs(reader *logline.Reader, line []byte, follows bool) {
	format := logline.FormatOf(line)
	if format == logline.JSON || bytes.IndexByte(line, '=') < 0 {
		return
	}
	offers := reader.Offers(line, maxPairs)
	loose := slices.ContainsFunc(offers, func(o logline.Offer) bool { return o.Loose })
	if format == logline.Logfmt && !loose && !logline.IsIrregular(line, format) {
		return
	}

	if follows {
		e.raw(",")
	}
	e.raw(`"pairs":{`)
	for i, offer := range offers {
		e.comma(i)
		e.string(offer.Name)
		e.raw(":")
		e.string(offer.Value)
	}
	e.raw("}")
}

// request appends the member "request" if the entry has one, and reports whether it has.
func (e *encoder) request(reader *logline.Reader, line []byte, metadata labels.Labels, follows bool) bool {
	request, ok := reader.Request(line, logline.Parts)
	if !ok {
		var meta []model.Pair
		metadata.Range(func(l labels.Label) { meta = append(meta, model.Pair{Name: l.Name, Value: l.Value}) })
		request = pipeline.MetadataRequest(meta, logline.Path)
	}
	if request.Status == 0 {
		return false
	}

	if follows {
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
	return true
}
