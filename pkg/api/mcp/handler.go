package mcp

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/iolock"
	"logstore/pkg/analysis/detected"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// Config holds the settings of the tools.
type Config struct {
	// MaxBytesRead limits the bytes of the lines that a call may have to read; 0: no limit.
	MaxBytesRead int64
}

// Querier runs the requests of the tools, for the tenants and the label policy of the context. *querier.Querier
// implements it.
type Querier interface {
	search.Querier
	search.Runner
	Scan(ctx context.Context, req engine.Request) (engine.Result, error)
	WithTimeout(ctx context.Context, fn func(context.Context) error) error
	TakeMatchers(ctx context.Context, bytes int64) (done func(), err error)
	IndexStats(ctx context.Context, matchers []*labels.Matcher, interval model.Interval) (querier.IndexStats, error)
}

// Deps are what the tools call.
type Deps struct {
	Querier  Querier
	Detector detected.Finder
	Patterns *patterns.Finder
	// Rules returns the rule groups of the context's tenant, and warnings. It is nil if the API has no rules.
	Rules      func(ctx context.Context) ([]rules.GroupStatus, []string, error)
	Version    string
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	Now        func() time.Time
}

// Caller is the sender of a request, as the API knows it.
type Caller interface {
	// Tenants returns the context for a call that names some tenants, or none, and that reads no lines outside of an
	// interval. It fails if the caller may not read these tenants.
	Tenants(ctx context.Context, named string, read model.Interval) (context.Context, error)
	// Explain returns the text of an error that the caller may see.
	Explain(err error) string
}

// Handler serves the protocol over HTTP. It is safe for concurrent use.
type Handler struct {
	cfg       Config
	deps      Deps
	transport http.Handler
	calls     *prometheus.CounterVec
}

// NewHandler returns a Handler.
func NewHandler(cfg Config, deps Deps) *Handler {
	h := &Handler{cfg: cfg, deps: deps}
	h.calls = promauto.With(deps.Registerer).NewCounterVec(prometheus.CounterOpts{
		Name: "logstore_mcp_calls_total",
		Help: "Total number of calls of MCP tools, by tool and by status: complete, sampled, cut or error.",
	}, []string{"tool", "status"})
	server := newServer(deps.Version, h.run)
	h.transport = sdk.NewStreamableHTTPHandler(func(*http.Request) *sdk.Server { return server },
		&sdk.StreamableHTTPOptions{
			Stateless:    true,
			JSONResponse: true,
			// That protection refuses a gateway on the same host. The API checks the origin of the request.
			DisableLocalhostProtection: true,
		})
	return h
}

// exchange is the HTTP request that a call came with.
type exchange struct {
	// ctx has the label policy and the memory account of the request, and ends with it.
	ctx    context.Context
	caller Caller
	// turn runs the calls of a batch one at a time.
	turn iolock.Mutex
}

type exchangeKey struct{}

// Serve answers a request that the API has authenticated. It returns after all calls of the request have ended.
func (h *Handler) Serve(w http.ResponseWriter, r *http.Request, caller Caller) {
	r = r.Clone(context.WithValue(r.Context(), exchangeKey{}, &exchange{ctx: r.Context(), caller: caller}))
	r.Header.Set("Accept", "application/json, text/event-stream") // The transport insists, but sends no events.
	h.transport.ServeHTTP(w, r)
}

// run implements runner. The transport calls it in a goroutine of its own, with a context that has the values of the
// request but does not end with it.
func (h *Handler) run(ctx context.Context, t *tool, arguments json.RawMessage) (text string, failed bool) {
	x := ctx.Value(exchangeKey{}).(*exchange)
	x.turn.Lock()
	defer x.turn.Unlock()
	status := statusError
	defer func() {
		if p := recover(); p != nil {
			h.deps.Logger.Error("panic in an MCP tool",
				"tool", t.name, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			text, failed = failure("internal error", minBudget), true
		}
		h.calls.WithLabelValues(t.name, status).Inc()
	}()
	c := &call{cfg: h.cfg, deps: h.deps, now: h.deps.Now(), estimates: map[string]int64{}}
	if err := c.run(querier.WithSource(x.ctx, "mcp"), t, arguments, x.caller); err != nil {
		return failure(x.caller.Explain(err), c.out.budget), true
	}
	text, status = c.out.render()
	return text, false
}
