package compactor

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Backlog records since when the tables have been waiting for one kind of work, and exports the longest wait as the
// lag. The lag also grows during a pass that does not end. A Backlog is safe for concurrent use.
type Backlog struct {
	now func() time.Time

	mu    sync.Mutex
	since map[string]time.Time
}

// NewBacklog returns an empty backlog. work is its label in the metric of the lag.
func NewBacklog(work string, now func() time.Time, r prometheus.Registerer) *Backlog {
	b := &Backlog{now: now}
	promauto.With(r).NewGaugeFunc(prometheus.GaugeOpts{
		Name: "logstore_compactor_lag_seconds",
		Help: "Seconds since this member, as the compactor, found the oldest work that is not finished, by work: " +
			"index, skip_indexes.",
		ConstLabels: prometheus.Labels{"work": work},
	}, func() float64 { return b.Lag().Seconds() })
	return b
}

// Set replaces the waiting tables. A table that was waiting before keeps its time.
func (b *Backlog) Set(tables ...string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	since := make(map[string]time.Time, len(tables))
	for _, table := range tables {
		if since[table] = b.since[table]; since[table].IsZero() {
			since[table] = b.now()
		}
	}
	b.since = since
}

// Done removes a table whose work is finished.
func (b *Backlog) Done(table string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.since, table)
}

// Len returns the number of waiting tables.
func (b *Backlog) Len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.since)
}

// Lag returns the longest wait, or 0 if no table waits.
func (b *Backlog) Lag() (lag time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, since := range b.since {
		lag = max(lag, b.now().Sub(since))
	}
	return lag
}
