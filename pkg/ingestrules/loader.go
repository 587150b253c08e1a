package ingestrules

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/reload"
)

// Source is the file of rules.
type Source struct {
	File string
	// Parse returns the rules in the text of the file.
	Parse func(text []byte) (*Set, error)
	// Period is the time between two reloads.
	Period time.Duration
}

// Loader holds the last valid rules of a file. It is safe for concurrent use.
type Loader struct {
	source Source
	log    *slog.Logger
	file   reload.File
	set    atomic.Pointer[Set]
}

// NewLoader reads the rules; a bad file is an error. The Loader reads the file again while Run runs.
func NewLoader(source Source, log *slog.Logger, reg prometheus.Registerer) (*Loader, error) {
	l := &Loader{source: source, log: log}
	l.file = reload.File{
		Read:       func() ([]byte, error) { return os.ReadFile(source.File) },
		Apply:      l.apply,
		Successful: newReloadGauge(reg),
	}
	if err := l.file.Load(); err != nil {
		return nil, fmt.Errorf("cannot load ingest rules: %w", err)
	}
	reg.MustRegister(collector{l})
	return l, nil
}

// Rules returns the rules in effect. A nil Loader has none.
func (l *Loader) Rules() *Set {
	if l == nil {
		return nil
	}
	return l.set.Load()
}

// Run reloads the file periodically, and on each signal, until the context ends.
func (l *Loader) Run(ctx context.Context, signals <-chan os.Signal) error {
	reload.Every(ctx, l.source.Period, signals, func() {
		if err := l.file.Load(); err != nil {
			l.log.Error("ingest rules not reloaded, keeping the last valid ones", "file", l.source.File, "err", err)
		}
	})
	return nil
}

func (l *Loader) apply(text []byte) error {
	set, err := l.source.Parse(text)
	if err != nil {
		return err
	}
	if old := l.set.Load(); old != nil {
		set.inherit(old)
	}
	l.set.Store(set)
	l.log.Info("ingest rules loaded", "file", l.source.File, "rules", len(set.rules))
	for _, warning := range set.Warnings {
		l.log.Warn("ingest rule may mask nothing, so sensitive text could be stored; check the rule",
			"warning", warning)
	}
	for _, caution := range set.Cautions {
		l.log.Warn("ingest rule filters on a name that can match more than one field, "+
			"so it may drop more lines than intended; check its match expression", "warning", caution)
	}
	return nil
}

// inherit continues the state of the set that s replaces: its collisions, and the totals of the rules that remain.
func (s *Set) inherit(old *Set) {
	s.collisions = old.collisions
	for _, r := range s.rules {
		for _, before := range old.rules {
			if r.Name == before.Name && r.Action == before.Action && r.DryRun == before.DryRun {
				r.total = before.total
			}
		}
	}
}
