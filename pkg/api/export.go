package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"logstore/internal/redact"
	"logstore/internal/truncate"
	"logstore/pkg/analysis/search"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const pathExport = "/logstore/api/v1/export"

var errExportShutdown = &statusError{
	status: http.StatusServiceUnavailable,
	text:   "the member is shutting down: retry from the last timestamp",
}

// exportOptions say how an export is written.
type exportOptions struct {
	text    bool
	labels  bool
	explain bool
	// mayLackLines is set if the client reads the warnings.
	mayLackLines bool
	// fields, unless it is nil, makes a row of each entry.
	fields *search.FieldList
}

// export streams all entries of a log query. Its status is sent before its outcome is known. So JSON lines end with a
// record of the outcome, and a failure also aborts the response.
func (a *API) export(w http.ResponseWriter, r *http.Request) error {
	req, opts, err := a.exportParams(r)
	if err != nil {
		return err
	}
	if r.Method == http.MethodHead {
		return nil // Nothing would tell the export that no client reads it.
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	defer context.AfterFunc(a.tails, func() { cancel(errExportShutdown) })()
	if !opts.mayLackLines && a.whyStrict(r) == "" {
		ctx = completeness.WithStrictReads(ctx, "to export the available lines, use format=jsonl&incomplete=ok")
	}

	out := a.newExportWriter(w, r, &req, opts)
	defer out.close()
	res, err := a.deps.Querier.Export(ctx, req, out.page)
	out.stopHeartbeat()
	var explained any
	if opts.explain && (err == nil || out.body.begun) {
		run := func(p engine.Request) (engine.Result, error) { return a.deps.Querier.Query(ctx, p) }
		explained = querier.Explain(req, &res.Stats, run)
	}
	if err == nil {
		out.succeed(&res, explained)
		return nil
	}

	if errors.Is(context.Cause(ctx), errExportShutdown) {
		err = errExportShutdown
	}
	if !out.body.begun {
		return err
	}
	status, text := statusOf(r, cmp.Or(revoked(r.Context()), err))
	if status >= http.StatusInternalServerError && out.err == nil {
		a.deps.Logger.Warn("export failed", "entries", out.entries, "err", err)
		text = redact.Places(text)
	}
	out.fail(status, text, &res, explained)
	return nil
}

func (a *API) exportParams(r *http.Request) (req engine.LogRequest, opts exportOptions, err error) {
	in := a.params(r)
	span := in.interval(defaultSince)
	req = engine.LogRequest{Direction: in.direction(), Limit: in.int("limit", 0)}
	_, req.Categorize = encodingFlags(r)
	if r.Form.Has("q") { // The web page also sends query.
		opts.fields = in.fieldList(&req)
	} else {
		req.Query = in.query()
	}
	req.Start, req.End = span.Start, span.End
	opts.explain, err = explains(r)
	in.fail(err)
	opts.labels, err = boolParam("labels", r.Form.Get("labels"), true)
	in.fail(err)
	format, incomplete := cmp.Or(r.Form.Get("format"), "jsonl"), r.Form.Get("incomplete")
	opts.text = format == "text"
	opts.mayLackLines = !opts.text && (incomplete == "ok" || strings.Contains(tagsOf(r), acceptsIncomplete))

	_, isLog := req.Expr.(*syntax.LogQuery)
	switch {
	case skipsBytes(r):
		// The status is not 416, which wget and curl take to mean that their file is complete already.
		in.fail(badRequest("an export cannot be resumed with a Range header, since its bytes differ each time: " +
			"remove the partial file and start again, or use logstore query, which resumes automatically"))
	case !isLog:
		in.fail(badRequest("only log queries can be exported: send a metric query to /loki/api/v1/query_range"))
	case req.Limit < 0:
		in.fail(badRequest("limit must not be negative; 0 exports all entries"))
	case in.duration("interval", 0) != 0:
		in.fail(badRequest("exports do not support the interval parameter: use /loki/api/v1/query_range"))
	case !opts.text && format != "jsonl":
		in.fail(badRequest("format must be jsonl or text, not %q", truncate.Short(format)))
	case incomplete != "" && incomplete != "ok":
		in.fail(badRequest(`the parameter incomplete must be "ok" or omitted, not %q`, truncate.Short(incomplete)))
	case opts.text && (incomplete != "" || opts.explain || opts.fields != nil):
		in.fail(badRequest("format=text cannot include warnings, rows or an explanation: use format=jsonl"))
	case opts.text && passesHTTP10(r):
		in.fail(badRequest("over HTTP/1.0, text that is cut short would look complete: use format=jsonl, " +
			"or HTTP/1.1 (in nginx: proxy_http_version 1.1)"))
	}
	return req, opts, in.err
}

// fieldList reads the search q, and makes req the request for its lines.
func (p *params) fieldList(req *engine.LogRequest) *search.FieldList {
	q, err := search.Parse(p.form.Get("q"))
	if err != nil {
		p.fail(err)
		return nil
	}
	lines, err := syntax.ParseLog(q.LogQL()) // A search with a subsearch has no LogQL yet.
	if err != nil || !q.StreamsFields() {
		p.fail(badRequest("q must list lines with | fields, without a subsearch or a sort by a field: " +
			"send other searches to /logstore/api/v1/search/table"))
		return nil
	}
	list := q.In(p.zone()).FieldList(lines)
	req.Text, req.Expr, req.Categorize, req.Limit = list.Lines.String(), list.Lines, true, q.LimitWithin(req.Limit)
	if pipes := q.Pipes(); pipes.SortsByTime {
		req.Direction = model.Forward
		if pipes.Descending {
			req.Direction = model.Backward
		}
	}
	return list
}

// skipsBytes reports whether a request asks for a range of bytes that starts above zero. Ignoring the range is not
// enough: wget then drops as many bytes of the new export, and appends the rest to those of the old one.
func skipsBytes(r *http.Request) bool {
	ranges, ok := strings.CutPrefix(strings.ToLower(r.Header.Get("Range")), "bytes=")
	return ok && !strings.HasPrefix(strings.TrimSpace(ranges), "0-")
}

// passesHTTP10 reports whether a request has used HTTP/1.0 on its way, as far as proxies tell.
func passesHTTP10(r *http.Request) bool {
	for hop := range strings.SplitSeq(strings.Join(r.Header.Values("Via"), ","), ",") {
		if strings.HasPrefix(strings.TrimPrefix(strings.TrimSpace(hop), "HTTP/"), "1.0 ") {
			return true
		}
	}
	return !r.ProtoAtLeast(1, 1)
}
