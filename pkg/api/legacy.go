package api

import (
	"net/http"

	"logstore/internal/jsonscan"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// legacyQuery answers a log query in the form of Loki's first API.
func (a *API) legacyQuery(w http.ResponseWriter, r *http.Request) error {
	if re := r.Form.Get("regexp"); re != "" {
		r.Form.Set("query", r.Form.Get("query")+" |~ "+string(jsonscan.AppendString(nil, re)))
	}
	p, err := a.rangeParams(r)
	if err != nil {
		return err
	}
	if _, ok := p.Common().Expr.(*syntax.LogQuery); !ok {
		return badRequest("legacy endpoints only support streams result type")
	}
	res, err := a.deps.Querier.Query(r.Context(), p)
	if err != nil {
		return err
	}
	streams, _ := res.Value.(engine.Streams)
	w.Header().Set("Content-Type", jsonType)
	e := &encoder{w: w, cpu: a.slotOf(r)}
	defer e.cpu.Release()
	e.raw(`{"streams":[`)
	for i := 0; i < len(streams) && e.err == nil; i++ {
		e.comma(i)
		e.legacyStream(&streams[i])
	}
	e.raw(`],"stats":`)
	e.stats(res.Stats)
	if len(res.Warnings) > 0 {
		e.raw(`,"warnings":`)
		e.strings(res.Warnings)
	}
	e.raw("}")
	e.flush()
	return ignoreGone(e.err)
}

// writeLegacyNames answers with a list in the form of Loki's first API, and with its warnings if there are any.
func writeLegacyNames(w http.ResponseWriter, names []string, warnings *querier.Warnings) error {
	type answer struct {
		Values   []string `json:"values,omitempty"`
		Warnings []string `json:"warnings,omitempty"`
	}
	return writeJSON(w, http.StatusOK, answer{Values: names, Warnings: warnings.List()})
}
