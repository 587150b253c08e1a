package api

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/pprof"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/diskbudget"
	"logstore/internal/membudget"
	"logstore/internal/server"
	"logstore/internal/trace"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/analysis/usage"
	"logstore/pkg/api/mcp"
	"logstore/pkg/auth"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
	"logstore/pkg/ring"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/alertmanager"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/savedqueries"
)

// Config holds the settings of the HTTP surface.
type Config struct {
	// AuthEnabled takes the tenant from X-Scope-OrgID; otherwise every request is the tenant "fake".
	AuthEnabled bool
	// MultiTenantQueries allows "a|b" in X-Scope-OrgID of reads. The querier enforces it; a tail must be rejected before
	// its upgrade.
	MultiTenantQueries bool
	// AllTenantsQueries lets "*" in X-Scope-OrgID of reads stand for every tenant that the request may read.
	AllTenantsQueries bool
	// LabelPolicies enforces the header X-Prom-Label-Policy. The selectors of users are always enforced.
	LabelPolicies bool
	// FormEncodedPolicies says that each + in that header is a space. Otherwise labelpolicy.ParseHeader decides.
	FormEncodedPolicies bool
	// PathPrefix is prepended to every path.
	PathPrefix string
	// Push configures how bodies of pushes are decoded, and limits their size.
	Push wire.Options
	// CompressResponses gzips large answers for clients that accept it.
	CompressResponses bool
	// PublishedLimits are the keys of the limits that tenants may see.
	PublishedLimits []string
	// MaxForm limits the form of a read, in bytes.
	MaxForm int64
	// WriteTimeout is the server's time to write an answer, 0 for no limit. For queries and pushes it begins with the
	// answer, not with the request.
	WriteTimeout time.Duration
	// OpenMetrics answers /metrics without credentials.
	OpenMetrics bool
	// AllowedOrigins are hosts of web pages that are treated as same-origin.
	AllowedOrigins []string
	// LogRequests logs every request at level info instead of debug.
	LogRequests bool
	// StrictReads makes all requests fail rather than warn of missing lines. Without it only some clients' requests do.
	StrictReads bool
	// ReadOnly refuses pushes, changes and tails.
	ReadOnly bool
	// MCP configures the tools for agents; nil disables their route.
	MCP *mcp.Config
}

// DefaultConfig holds Loki's defaults.
var DefaultConfig = Config{AuthEnabled: true, Push: wire.Options{MaxBody: 100 << 20, MaxDecompressed: 5000 << 20}, CompressResponses: true, MaxForm: 10 << 20, MCP: &mcp.Config{}}

// Distributor stores the decoded pushes of the write endpoints. *distributor.Distributor implements it.
type Distributor interface {
	// Push stores a push for the tenant of the context.
	Push(ctx context.Context, req *wire.PushRequest) error
}

// Querier runs the requests of the read endpoints. *querier.Querier implements it.
type Querier interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
	Scan(ctx context.Context, req engine.Request) (engine.Result, error)
	Export(ctx context.Context, req engine.LogRequest, send func(context.Context, *querier.ExportPage) error) (engine.Result, error)
	BeginPipes(ctx context.Context, lines engine.Query) (context.Context, int, error)
	OldestVisible(ctx context.Context) (int64, error)
	WithTimeout(ctx context.Context, fn func(context.Context) error) error
	TakeMatchers(ctx context.Context, bytes int64) (done func(), err error)
	LabelNames(ctx context.Context, r querier.LabelRequest) ([]string, error)
	LabelValues(ctx context.Context, name string, r querier.LabelRequest) ([]string, error)
	LabelOrMetadataValues(ctx context.Context, name string, r querier.LabelRequest) ([]string, error)
	Volume(ctx context.Context, r querier.VolumeRequest) ([]querier.Volume, error)
	IndexStats(ctx context.Context, matchers []*labels.Matcher, interval model.Interval) (querier.IndexStats, error)
	Running(ctx context.Context) ([]querier.Running, error)
	RunningOfAll(ctx context.Context) ([]querier.Running, error)
	Stop(ctx context.Context, id string) (bool, error)
	Series(ctx context.Context, selectors [][]*labels.Matcher, interval model.Interval) ([]labels.Labels, error)
}

// Tailer streams live lines. *tail.Server implements it.
type Tailer interface {
	Tail(ctx context.Context, r tail.Request, send func(*tail.Frame) error) error
}

// BuildInfo describes the binary.
type BuildInfo struct {
	Version   string `json:"version"`
	Revision  string `json:"revision"`
	Branch    string `json:"branch"`
	BuildUser string `json:"buildUser"`
	BuildDate string `json:"buildDate"`
	GoVersion string `json:"goVersion"`
}

// Deps are what the handlers call.
type Deps struct {
	Distributor Distributor
	Querier     Querier
	Tailer      Tailer
	Limits      *limits.Overrides
	// Memory is the memory budget of all requests; nil is unlimited.
	Memory *membudget.Budget
	// Pool has the processors on which large answers are encoded; nil is unlimited.
	Pool *cpupool.Pool
	// Flush starts flushing everything in memory and returns at once. wait waits for the outcome.
	Flush func() (wait func(context.Context) error)
	// Ready returns nil when pushes and queries are served, otherwise the reason.
	Ready func() error
	// Services returns the state of each part by name.
	Services func() map[string]string
	// WriteConfig writes the effective configuration as YAML; mode is "", "defaults" or "diff". Secrets are left out.
	WriteConfig func(w io.Writer, mode string) error
	// WriteValues writes any value as YAML.
	WriteValues func(w io.Writer, v any) error
	// Ring returns the members of the ring.
	Ring func() []RingMember
	// Forget removes a dead member from the ring; its errors are those of the package ring.
	Forget func(id string) error
	// Missing returns the members whose lines queries go without. It may be nil.
	Missing func() []completeness.MissingMember
	// Gossip returns the state of gossip, nil without gossip.
	Gossip func() *ring.GossipStatus
	// Ruler serves the routes of rules and alerts; nil disables them.
	Ruler *ruler.Cluster
	// Patterns finds the patterns of lines. OffersPatterns tells Grafana's Logs Drilldown to ask for them.
	Patterns       *patterns.Finder
	OffersPatterns bool
	// Deletes stores delete requests; nil if no compactor processes them, and then their routes do not exist.
	Deletes *deletes.Store
	// DeletedLines counts the lines that a delete request hides before it is applied; ok is false if that takes too long.
	DeletedLines func(ctx context.Context, r deletes.Request) (lines int64, ok bool)
	// PreviewDelete finds the lines of a delete request that is not stored. asked is the query of the client.
	PreviewDelete func(ctx context.Context, draft deletes.Request, asked string) (querier.DraftedLines, error)
	// SavedQueries stores the queries that users have saved under a name.
	SavedQueries *savedqueries.Store
	// AlertmanagerURL returns the address at which browsers reach the Alertmanager of a tenant, or "" if it has none.
	AlertmanagerURL func(tenant string) string
	// TryAlert sends an alert to the Alertmanagers of a tenant, and returns their answers.
	TryAlert func(ctx context.Context, tenant string, alert *rules.DueAlert) ([]alertmanager.Answer, error)
	// AllTenants returns the tenants that may have streams in an interval, on any member or in the bucket, and
	// warnings if some may be missing.
	AllTenants func(ctx context.Context, span model.Interval) (ids, warnings []string, err error)
	// Tenants and Storage are shown on the pages for operators.
	Tenants func() []TenantReport
	Storage func(ctx context.Context) (*StorageReport, error)
	// Usage reports what the cluster stores and refuses. Discards counts the pushes that the API refuses; it may be nil.
	Usage    *usage.Reporter
	Discards *discards.Counter
	// Disk says who uses the disks of this member.
	Disk func() []diskbudget.Report
	// Compactor returns the status of the last compaction as JSON; nil without a compactor.
	Compactor func() any
	// Shutdown is the marker that the next stop of the ingester is its last, so that it flushes everything and leaves the
	// ring for good.
	Shutdown server.ShutdownMarker
	// Auth authenticates requests; nil trusts X-Scope-OrgID.
	Auth *auth.Authenticator
	// Tracer starts the spans of requests; nil starts none.
	Tracer *trace.Tracer
	// ShutdownIngester leaves the ring and takes no more pushes. The parameters select whether it also flushes, deletes the
	// ring's tokens and ends the process.
	ShutdownIngester func(ctx context.Context, flush, deleteTokens, terminate bool) error
	LogLevel         *slog.LevelVar
	Build            BuildInfo
	Logger           *slog.Logger
	Registerer       prometheus.Registerer
	Gatherer         prometheus.Gatherer
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// API serves HTTP. It is safe for concurrent use.
type API struct {
	cfg     Config
	deps    Deps
	mux     *http.ServeMux
	routes  []Route
	metrics *metrics
	// measured maps the patterns of routes to their value of the metrics' label route.
	measured map[string]string
	// tails ends when CloseTails is called. Exports end with it, too.
	tails      context.Context
	closeTails context.CancelFunc
	// refusesForeignHosts is set by RefuseForeignHosts.
	refusesForeignHosts bool
}

// New returns the handler of all routes.
func New(cfg Config, deps Deps) *API {
	if deps.Now == nil {
		deps.Now = time.Now
	}
	a := &API{cfg: cfg, deps: deps, mux: http.NewServeMux(), metrics: newMetrics(deps.Registerer)}
	a.tails, a.closeTails = context.WithCancel(context.Background())
	a.writeRoutes()
	a.readRoutes()
	a.ruleRoutes()
	a.operationRoutes()
	a.deleteRoutes()
	a.savedQueryRoutes()
	a.mcpRoutes()
	a.uiRoutes()
	a.reportRoutes()
	a.usageRoutes()
	a.measured = measuredRoutes(a.routes)
	return a
}

// ServeHTTP serves one request. Paths are matched as they are, without cleaning, since a redirect would turn a POST
// into a GET.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isGRPC(r) { // Its paths cannot have a prefix.
		a.serveGRPC(w, r)
		return
	}
	path, ok := strings.CutPrefix(r.URL.Path, strings.TrimSuffix(a.cfg.PathPrefix, "/"))
	if !ok || strings.Contains(r.URL.EscapedPath(), "//") {
		rec := &responseRecorder{ResponseWriter: w}
		http.NotFound(rec, r)
		a.countRefusedPush(rec, r)
		return
	}
	if path != r.URL.Path {
		r = r.Clone(r.Context())
		r.URL.Path = path
		r.URL.RawPath = strings.TrimPrefix(r.URL.RawPath, strings.TrimSuffix(a.cfg.PathPrefix, "/"))
	}
	a.observe(w, r, http.HandlerFunc(a.serveRoute))
}

// handlerFunc answers a request or returns the error to answer with.
type handlerFunc func(w http.ResponseWriter, r *http.Request) error

func (a *API) writeRoutes() {
	a.tenantRoute(pathPush, auth.Write, a.push, http.MethodPost)
	a.tenantRoute(pathPushLegacy, auth.Write, a.push, http.MethodPost)
	a.tenantRoute(pathOTLP, auth.Write, a.pushOTLP, http.MethodPost)
	a.tenantRoute(pathOTLPShort, auth.Write, a.pushOTLP, http.MethodPost)
	a.refuseOtherSignals()
}

func (a *API) readRoutes() {
	read := func(path string, h handlerFunc) {
		a.queryRoute(path, auth.Read, a.withForm(a.withDeadlines(a.withAllTenants(a.withGzip(h)))), http.MethodGet, http.MethodPost)
	}
	read("/loki/api/v1/query_range", a.queryRange)
	read("/loki/api/v1/query", a.queryInstant)
	read("/loki/api/v1/labels", names(a.labelNames, writeNames))
	read("/loki/api/v1/label", names(a.labelNames, writeNames))
	read("/loki/api/v1/label/{name}/values", names(a.labelValues, writeNames))
	read("/loki/api/v1/series", a.series)
	read("/loki/api/v1/detected_labels", a.detectedLabels)
	read("/loki/api/v1/detected_fields", a.detectedFields)
	read("/loki/api/v1/detected_field/{name}/values", a.detectedFieldValues)
	read("/loki/api/v1/index/stats", a.indexStats)
	read("/loki/api/v1/index/volume", a.volume)
	read("/loki/api/v1/index/volume_range", a.volumeRange)
	read("/loki/api/v1/index/shards", a.indexShards)
	read("/loki/api/v1/patterns", a.patterns)
	a.queryRoute("/loki/api/v1/tail", auth.Read, a.withForm(a.withAllTenants(a.tail(false))), http.MethodGet)
	a.queryRoute("/api/prom/tail", auth.Read, a.withForm(a.withAllTenants(a.tail(true))), http.MethodGet)
	read("/api/prom/query", a.legacyQuery)
	read("/api/prom/label", names(a.labelNames, writeLegacyNames))
	read("/api/prom/label/{name}/values", names(a.labelValues, writeLegacyNames))
	read("/api/prom/series", a.series)
	read("/logstore/api/v1/search", a.search)
	read("/logstore/api/v1/search/table", a.searchTable)
	read("/logstore/api/v1/search/rule", a.searchRule)
	read("/logstore/api/v1/search/audit", a.searchAudit)
	read(pathNearest, a.nearest)
	read("/logstore/api/v1/services", a.serviceOverview)
	a.queryRoute("/logstore/api/v1/features", auth.Read, a.features, http.MethodGet)
	a.queryRoute(pathExport, auth.Read, a.withForm(a.withDeadlines(a.withAllTenants(a.export))), http.MethodGet, http.MethodPost)
	a.queryRoute(pathChanged, auth.Read, a.withForm(a.withDeadlines(a.withAllTenants(a.changed))), http.MethodGet, http.MethodPost)
	a.queryRoute(pathRunningQueries, auth.Read, a.runningQueries, http.MethodGet)
	a.queryRoute(pathRunningQuery, auth.Manage, a.stopQuery, http.MethodDelete)
	a.queryRoute("/loki/api/v1/drilldown-limits", auth.Read, a.drilldownLimits, http.MethodGet)
	a.queryRoute("/config/tenant/v1/limits", auth.Read, a.tenantLimits, http.MethodGet)
	a.route("/loki/api/v1/format_query", auth.Any, a.withForm(a.formatQuery), http.MethodGet, http.MethodPost)
}

func (a *API) operationRoutes() {
	a.route("/{$}", auth.Any, a.index, http.MethodGet)
	a.route("/ready", auth.Open, a.ready, http.MethodGet)
	a.route("/services", auth.Admin, a.services, http.MethodGet)
	a.route("/config", auth.Admin, a.config, http.MethodGet)
	a.route("/loki/api/v1/status/buildinfo", auth.Any, a.buildInfo, http.MethodGet)
	a.route("/log_level", auth.Admin, a.logLevel, http.MethodGet)
	a.actionRoute("/log_level", a.logLevel, http.MethodPost)
	a.actionRoute("/flush", a.withDeadlines(a.flush), http.MethodGet, http.MethodPost)
	a.route("/ingester/prepare_shutdown", auth.Admin, a.prepareShutdown, http.MethodGet)
	a.actionRoute("/ingester/prepare_shutdown", a.prepareShutdown, http.MethodPost, http.MethodDelete)
	a.actionRoute("/ingester/shutdown", a.withForm(a.withDeadlines(a.shutdownIngester)), http.MethodGet, http.MethodPost)
	a.actionRoute("/ingester/flush_shutdown", a.withForm(a.withDeadlines(a.shutdownIngester)), http.MethodPost)
	for path, page := range map[string]handlerFunc{
		"/ring":              a.ring("Ingesters", ring.Write),
		"/distributor/ring":  a.ring("Distributors", ring.Write),
		"/scheduler/ring":    a.ring("Schedulers", ring.Read),
		"/compactor/ring":    a.ring("Compactors", ring.Backend),
		"/ruler/ring":        a.ring("Rulers", ring.Backend),
		"/indexgateway/ring": a.ring("Index gateways", ring.Backend),
	} {
		a.route(path, auth.Admin, page, http.MethodGet)
		a.actionRoute(path, page, http.MethodPost)
	}
	if a.deps.Compactor != nil {
		a.route("/compactor/status", auth.Admin, a.compactorStatus, http.MethodGet)
	}
	a.route("/memberlist", auth.Admin, a.memberlist, http.MethodGet, http.MethodPost)
	metricsScope := auth.Metrics
	if a.cfg.OpenMetrics {
		metricsScope = auth.Open
	}
	a.handle(Route{Method: http.MethodGet, Path: "/metrics", Scope: metricsScope}, promhttp.InstrumentMetricHandler(a.deps.Registerer,
		promhttp.HandlerFor(a.deps.Gatherer, promhttp.HandlerOpts{EnableOpenMetrics: true})))
	for path, h := range map[string]http.HandlerFunc{
		"": pprof.Index, "cmdline": cmdline, "profile": pprof.Profile, "symbol": pprof.Symbol, "trace": pprof.Trace,
	} {
		a.handle(Route{Path: "/debug/pprof/" + path, Scope: auth.Admin}, h)
	}
}
