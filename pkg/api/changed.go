package api

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"logstore/pkg/analysis/logdiff"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// defaultChangedLimit is how many differences are returned.
const defaultChangedLimit = 50

// changed compares the lines of a query between two times. It streams one JSON object per line: the progress, and at the
// end the differences.
func (a *API) changed(w http.ResponseWriter, r *http.Request) error {
	in, req := a.params(r), logdiff.Request{Query: r.Form.Get("query"), Patterns: r.Form.Get("patterns") == "true"}
	req.Quick = r.Form.Get("quick") == "true"
	req.Now.Start, req.Now.End = in.bounds(defaultSince)
	length := req.Now.End - req.Now.Start
	req.Other.End = in.anyTime("other_end", req.Now.Start)
	req.Other.Start = in.anyTime("other_start", req.Other.End-length)
	if length < int64(time.Second) || req.Other.End-req.Other.Start < int64(time.Second) {
		in.fail(badRequest("both time ranges must be at least one second long"))
	}
	req.LookEarlier = r.Form.Get("other_start") == "" && r.Form.Get("other_end") == ""
	req.Limit = in.limit("limit", defaultChangedLimit)
	if in.err != nil {
		return in.err
	}
	var err error
	if req.Expr, err = syntax.ParseLog(req.Query); err != nil {
		return err
	}
	begun := false
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	send, end := a.inParts(w)
	defer end()
	emit := func(v any) error {
		if err := completeness.Refusal(r.Context()); err != nil {
			return err
		}
		if !begun {
			begun = true
			w.Header().Set("Content-Type", "application/x-ndjson")
			w.Header().Set("X-Content-Type-Options", "nosniff")
		}
		return send(func() error { return enc.Encode(v) })
	}
	err = a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) error {
		return logdiff.Compare(querier.WithInternalQueries(ctx, req.Query), a.deps.Querier, req, emit)
	})
	if err == nil || !begun {
		return err
	}
	_, text := statusOf(r, err)
	return ignoreGone(emit(map[string]string{"error": text}))
}
