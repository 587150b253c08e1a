package cache

import (
	"log/slog"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/background"
)

// breakerRegistry is what the breakers of a client have in common: the caches that use the client, and the goroutines
// that probe servers.
type breakerRegistry struct {
	logger *slog.Logger
	// tasks are the goroutines. They end when the last cache has left.
	tasks *background.Tasks

	mu     sync.Mutex
	names  []string           // of the caches
	gauges []prometheus.Gauge // of open breakers, one for each cache
	open   int
}

func newBreakerRegistry(logger *slog.Logger) *breakerRegistry {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	return &breakerRegistry{logger: logger, tasks: background.NewTasks()}
}

// join adds a cache that uses the client, and its gauge of open breakers.
func (g *breakerRegistry) join(cache string, open prometheus.Gauge) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.names = append(g.names, cache)
	g.gauges = append(g.gauges, open)
	open.Set(float64(g.open))
}

// name returns the names of the caches, with the address of the server if there is one, for the log.
func (g *breakerRegistry) name(at string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	names := strings.Join(g.names, ", ")
	if at == "" {
		return names
	}
	return names + " at " + at
}

// count adds change to the number of open breakers.
func (g *breakerRegistry) count(change int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.open += change
	for _, gauge := range g.gauges {
		gauge.Set(float64(g.open))
	}
}
