package tail

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/querier"
)

// Config holds the settings of tails; limits of tenants are in package limits.
type Config struct {
	// MaxDuration ends a tail after so long; zero never does.
	MaxDuration time.Duration
}

// Querier finds past and missed lines, says how live ones are evaluated, and lists the tail among the running requests.
// *querier.Querier implements it.
type Querier interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
	PrepareLive(ctx context.Context, expr syntax.Expr, categorize bool) (querier.LiveQuery, error)
	Register(ctx context.Context, tenants []string, what querier.Running) (inner context.Context, done func())
}

// Observe has fn called for the pushes of a tenant that were stored, on any member, until cancel is called. Streams
// that the matchers do not accept may be among them, and a push comes once from each replica. missed is called when
// pushes may have been missed since a time: at first while a member is not subscribed to, with over false, and once it
// is again. Neither may block nor keep anything; they may be called by several goroutines.
type Observe func(
	tenant string,
	matchers []*labels.Matcher,
	fn func(streams []writeapi.Stream),
	missed func(since time.Time, over bool),
) (cancel func())

// Deps are the dependencies of a Server.
type Deps struct {
	Querier Querier
	Observe Observe
	// Peers returns the other members that answer queries; nil means that there never are any.
	Peers  func() []string
	Limits *limits.Overrides
	// Memory is what a tail draws on that comes without an account of its own; nil has no bound.
	Memory *membudget.Budget
	// Pool bounds the goroutines that run pipelines, together with those of queries; nil has no bound.
	Pool   *cpupool.Pool
	Logger *slog.Logger
}

// Server runs the tails of a process. It is safe for concurrent use.
type Server struct {
	cfg   Config
	deps  Deps
	tails tails
}

// New returns a server without tails.
func New(cfg Config, deps Deps) *Server {
	return &Server{
		cfg:   cfg,
		deps:  deps,
		tails: tails{backlog: membudget.NewBacklog(membudget.ForClients(tailsBytes))},
	}
}
