package logdiff

import (
	"context"
	"slices"
	"sync"

	"logstore/pkg/logql/engine"
)

// warnedQuerier keeps the warnings of the queries of a comparison: lines that are missing look like a change.
type warnedQuerier struct {
	Querier

	mu   sync.Mutex
	list []string
}

// Query runs the query and keeps its warnings.
func (w *warnedQuerier) Query(ctx context.Context, p engine.Params) (engine.Result, error) {
	res, err := w.Querier.Query(ctx, p)
	w.keep(res.Warnings)
	return res, err
}

func (w *warnedQuerier) keep(list []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = append(w.list, list...)
}

// warnings returns the warnings so far, each once.
func (w *warnedQuerier) warnings() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Compact(slices.Sorted(slices.Values(w.list)))
}
