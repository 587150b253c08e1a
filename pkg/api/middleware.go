package api

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzhttp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/internal/membudget"
	"logstore/internal/trace"
	"logstore/pkg/auth"
	"logstore/pkg/querier"
)

type metrics struct {
	seconds  *prometheus.HistogramVec
	inflight prometheus.Gauge
	panics   prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	f := promauto.With(reg)
	return &metrics{
		seconds: f.NewHistogramVec(prometheus.HistogramOpts{
			Name: "loki_request_duration_seconds", Help: "Duration of HTTP requests in seconds.",
			Buckets: []float64{.01, .1, 1, 5, 25},
		}, []string{"method", "route", "status_code"}),
		inflight: f.NewGauge(prometheus.GaugeOpts{
			Name: "loki_inflight_requests", Help: "Current number of HTTP requests being served."}),
		panics: f.NewCounter(prometheus.CounterOpts{
			Name: "loki_panic_total", Help: "Total number of requests that ended in a panic."}),
	}
}

// responseRecorder records the status and size of an answer.
type responseRecorder struct {
	http.ResponseWriter
	status int
	bytes  int64
	// begin is called once before the answer's first byte; it may be nil.
	begin func()
	// tenant and user are those of the request, if known.
	tenant string
	user   *auth.User
	// err is the error of the answer, if writeError has written it.
	err error
	// failure is the error text that is logged for a status of 500 and above.
	failure string
	// cutShort aborts the response, so that the client does not take it for whole.
	cutShort bool
}

func (w *responseRecorder) WriteHeader(status int) {
	w.started(status)
	w.ResponseWriter.WriteHeader(status)
}

func (w *responseRecorder) Write(p []byte) (int, error) {
	w.started(http.StatusOK)
	n, err := w.ResponseWriter.Write(p)
	w.bytes += int64(n)
	return n, err
}

// started records the status when the answer begins.
func (w *responseRecorder) started(status int) {
	if w.status != 0 {
		return
	}
	w.status = status
	// Without a Content-Type the server detects it, possibly as HTML.
	kind := w.Header().Get("Content-Type")
	if strings.HasPrefix(kind, "text/html") || kind == "" && status >= http.StatusOK && status != http.StatusNoContent {
		guardPage(w.Header())
	}
	if w.begin != nil {
		w.begin()
	}
}

// Unwrap lets http.ResponseController reach the underlying writer, for websockets and deadlines.
func (w *responseRecorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// observe serves the request, counts and logs it, and turns a panic into an error, so that other requests continue.
func (a *API) observe(w http.ResponseWriter, r *http.Request, h http.Handler) {
	start := time.Now()
	rec := &responseRecorder{ResponseWriter: w}
	if isPush(r) {
		rec.begin = a.suspendWriteTimeout(w)
	}
	r, span := a.startSpan(r)
	if a.deps.Memory != nil {
		// The memory of an answer is reserved until it is written.
		memory := a.deps.Memory.Open()
		defer memory.Close()
		r = r.WithContext(membudget.With(r.Context(), memory))
	}
	a.metrics.inflight.Inc()
	defer func() {
		a.metrics.inflight.Dec()
		if p := recover(); p != nil {
			if err, ok := p.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(p)
			}
			a.metrics.panics.Inc()
			a.deps.Logger.Error("panic while serving a request", "path", r.URL.Path, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			if rec.status == 0 {
				writeError(rec, r, errors.New("internal error"))
			}
		}
		a.countRefusedPush(rec, r)
		a.logRequest(rec, r, time.Since(start))
		endSpan(span, rec, r)
		if rec.cutShort {
			panic(http.ErrAbortHandler)
		}
	}()
	h.ServeHTTP(rec, r)
}

// startSpan starts the span of a request, except for health checks and metrics.
func (a *API) startSpan(r *http.Request) (*http.Request, *trace.Span) {
	if a.deps.Tracer == nil || r.URL.Path == "/ready" || r.URL.Path == "/metrics" {
		return r, nil
	}
	ctx, span := a.deps.Tracer.Request(r.Context(), r.Method, r.Header.Get("Traceparent"), r.Header.Get("Tracestate"))
	return r.WithContext(ctx), span
}

// endSpan sets the attributes of OpenTelemetry's HTTP conventions.
func endSpan(span *trace.Span, rec *responseRecorder, r *http.Request) {
	if span == nil {
		return
	}
	if _, route, _ := strings.Cut(r.Pattern, " "); route != "" {
		span.Name(r.Method + " " + route)
		span.Text("http.route", route)
	}
	span.Text("http.request.method", r.Method)
	span.Text("url.path", r.URL.Path)
	span.Int("http.response.status_code", int64(rec.status))
	span.Int("http.response.body.size", rec.bytes)
	if r.ContentLength > 0 {
		span.Int("http.request.body.size", r.ContentLength)
	}
	if rec.tenant != "" {
		span.Text("logstore.tenant", rec.tenant)
	}
	if rec.status >= http.StatusInternalServerError {
		span.Fail(http.StatusText(rec.status))
	}
	span.End(nil)
}

func (a *API) logRequest(rec *responseRecorder, r *http.Request, took time.Duration) {
	route := cmp.Or(a.measured[r.Pattern], "other")
	a.metrics.seconds.WithLabelValues(measuredMethod(r.Method), route, strconv.Itoa(rec.status)).Observe(took.Seconds())
	level := slog.LevelDebug
	refusedPush := a.cfg.ReadOnly && isPush(r) // The shipper logs the reason, and retries.
	switch {
	case rec.status >= 500 && !refusedPush:
		level = slog.LevelWarn
	case a.cfg.LogRequests:
		level = slog.LevelInfo
	}
	if !a.deps.Logger.Enabled(r.Context(), level) {
		return
	}
	attrs := []slog.Attr{
		slog.String("method", r.Method), slog.String("path", r.URL.Path), slog.Int("status", rec.status),
		slog.Duration("duration", took), slog.Int64("bytes", rec.bytes), slog.String("tenant", rec.tenant),
	}
	if rec.user != nil {
		attrs = append(attrs, slog.String("user", rec.user.Name))
	}
	if rec.failure != "" {
		attrs = append(attrs, slog.String("err", rec.failure))
	}
	if id := trace.ID(r.Context()); id != "" {
		attrs = append(attrs, slog.String("trace_id", id))
	}
	if tags := tagsOf(r); tags != "" {
		attrs = append(attrs, slog.String("query_tags", tags))
	}
	a.deps.Logger.LogAttrs(r.Context(), level, "request", attrs...)
}

// measuredMethod returns the value of the metrics' label method. Clients choose the method, so methods that HTTP does
// not define share one value.
func measuredMethod(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete,
		http.MethodConnect, http.MethodOptions, http.MethodTrace:
		return method
	}
	return "other"
}

var routeCleaner = strings.NewReplacer("{", "", "}", "")

// measuredRoutes returns the routes with their own value of the metrics' label route: those of Loki's API that serve a
// tenant, and those that are polled. All other pages share one value.
func measuredRoutes(routes []Route) map[string]string {
	names := map[string]string{"GET /ready": "ready", "GET /metrics": "metrics"}
	for _, r := range routes {
		if r.Tenant && !strings.HasPrefix(r.Path, "/logstore/") && !strings.HasPrefix(r.Path, "/config/") {
			names[r.pattern()] = routeName(r.Path)
		}
	}
	return names
}

// routeName turns /loki/api/v1/label/{name}/values into loki_api_v1_label_name_values, the form of Loki's label route.
func routeName(path string) string {
	return strings.ReplaceAll(strings.Trim(routeCleaner.Replace(path), "/"), "/", "_")
}

// withErrors writes the error that the handler returns.
func (a *API) withErrors(h handlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := h(w, r); err != nil {
			membudget.Of(r.Context()).Close() // other requests need not wait until the body is drained
			drainBody(w, r)
			writeError(w, r, err)
		}
	})
}

// withForm parses query string and form body, so that handlers may use r.Form.
func (a *API) withForm(h handlerFunc) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		a.limitForm(w, r)
		if err := r.ParseForm(); err != nil {
			if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
				return badRequest("http: POST too large")
			}
			if _, noMemory := errors.AsType[*membudget.Error](err); noMemory {
				return err
			}
			return badRequest("%v", err)
		}
		if err := checkList(encodingFlagsHeader, r.Header.Values(encodingFlagsHeader)...); err != nil {
			return err
		}
		if strings.Contains(r.Header.Get("Accept"), "application/vnd.apache.parquet") {
			return badRequest("support for Parquet encoded responses is disabled")
		}
		if tags := tagsOf(r); tags != "" {
			r = r.WithContext(querier.WithTags(querier.WithSource(r.Context(), sourceOf(tags)), r.Header.Get(tagsHeader)))
		}
		return a.serveWithMatchers(w, withCacheControl(r), h)
	}
}

// formValue returns a parameter of a route that also takes multipart forms. Without a bound on the body, their files
// could fill the disk.
func (a *API) formValue(w http.ResponseWriter, r *http.Request, name string) string {
	a.limitForm(w, r)
	return r.FormValue(name)
}

// compressed is the gzip middleware for answers of more than 1024 bytes.
var compressed = sync.OnceValue(func() func(http.Handler) http.HandlerFunc {
	wrap, err := gzhttp.NewWrapper(gzhttp.MinSize(1024), gzhttp.CompressionLevel(gzip.BestSpeed), gzhttp.EnableZstd(false))
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return wrap
})

// withGzip compresses large answers if the configuration allows it and the client accepts it.
func (a *API) withGzip(h handlerFunc) handlerFunc {
	if !a.cfg.CompressResponses {
		return h
	}
	return func(w http.ResponseWriter, r *http.Request) (err error) {
		compressed()(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { err = h(w, r) }))(w, r)
		return err
	}
}

// clientGone reports whether the request was cancelled because its client disconnected.
func clientGone(r *http.Request, err error) bool {
	return errors.Is(err, context.Canceled) && r.Context().Err() != nil
}
