package api

import (
	"net/http"
	"strconv"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

const (
	encodingFlagsHeader = "X-Loki-Response-Encoding-Flags"
	flagCategorize      = "categorize-labels"
)

// encodingFlags returns the flags that the client requested, including unknown ones, in its order: they are echoed.
func encodingFlags(r *http.Request) (flags []string, categorize bool) {
	for _, h := range r.Header.Values(encodingFlagsHeader) {
		for f := range strings.SplitSeq(h, ",") {
			if f = strings.TrimSpace(f); f != "" {
				flags = append(flags, f)
				categorize = categorize || f == flagCategorize
			}
		}
	}
	return flags, categorize
}

// queryRange answers a log query with streams and a metric query with a matrix.
func (a *API) queryRange(w http.ResponseWriter, r *http.Request) error {
	p, err := a.rangeParams(r)
	if err != nil {
		return err
	}
	return a.runQuery(w, r, p)
}

// rangeParams checks the parameters of both kinds of queries, as Loki does, and returns those of the query's kind.
func (a *API) rangeParams(r *http.Request) (engine.Request, error) {
	in := a.params(r)
	start, end := in.bounds(defaultSince)
	limit, direction := in.limit("limit", defaultLimit), in.direction()
	step, interval := in.step(start, end), in.duration("interval", 0)
	if interval < 0 {
		in.fail(badRequest("interval must be >= 0"))
	}
	query := in.query()
	query.Start, query.End = start, end
	if _, metric := query.Expr.(syntax.SampleExpr); metric {
		return engine.MetricRequest{Query: query, Step: step}, in.err
	}

	if query.Start == query.End {
		query.End++ // equal bounds select that one timestamp
	}
	_, categorize := encodingFlags(r)
	return engine.LogRequest{
		Query:      query,
		Direction:  direction,
		Limit:      limit,
		Interval:   interval,
		Categorize: categorize,
		Step:       step,
	}, in.err
}

// queryInstant answers a metric query at one time with a vector or a scalar.
func (a *API) queryInstant(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	at := in.time("time", in.now)
	_, _ = in.limit("limit", defaultLimit), in.direction() // They have no effect, but must be valid.
	query := in.query()
	query.Start, query.End = at, at
	if in.err != nil {
		return in.err
	}
	if _, ok := query.Expr.(*syntax.LogQuery); ok {
		return badRequest("log queries are not supported as an instant query type, please change your query to a range query type")
	}
	return a.runQuery(w, r, engine.MetricRequest{Query: query, Instant: true})
}

func (a *API) runQuery(w http.ResponseWriter, r *http.Request, p engine.Request) error {
	explain, err := explains(r)
	if err != nil {
		return err
	}
	flags, categorize := encodingFlags(r)
	res, err := a.deps.Querier.Query(r.Context(), p)
	if err != nil {
		return err
	}
	if err := refuseEmpty(r, &res); err != nil {
		return err
	}
	if !explain {
		return writeResult(a.slotOf(r), w, res, flags, categorize, nil)
	}
	run := func(p engine.Request) (engine.Result, error) { return a.deps.Querier.Query(r.Context(), p) }
	return writeResult(a.slotOf(r), w, res, flags, categorize, querier.Explain(p, &res.Stats, run))
}

// explains reports whether the client requested an explanation of the execution.
func explains(r *http.Request) (bool, error) {
	text := r.Form.Get("explain")
	if text == "" {
		return false, nil
	}
	explain, err := strconv.ParseBool(text)
	if err != nil {
		return false, badRequest("explain must be true or false, not %q", truncate.Short(text))
	}
	return explain, nil
}

// formatQuery pretty-prints a query; a bad one is reported in an envelope of its own.
func (a *API) formatQuery(w http.ResponseWriter, r *http.Request) error {
	e, err := syntax.Parse(r.Form.Get("query"))
	if err != nil {
		return writeJSON(w, http.StatusBadRequest, map[string]string{"status": "invalid-query", "error": err.Error()})
	}
	return writeJSON(w, http.StatusOK, map[string]string{"status": "success", "data": syntax.Format(e)})
}
