package querier

import (
	"context"
	"slices"
	"sync"

	"logstore/internal/redact"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/model/warn"
)

// Warnings gathers what is to be said with an answer that has no place for it: labels, series, sizes and fields. It is
// safe for concurrent use.
type Warnings struct {
	mu   sync.Mutex
	list []string
}

type warningsKey struct{}

// WithWarnings returns a context in which w gathers the warnings of requests. w begins with the warnings of ctx.
func WithWarnings(ctx context.Context) (context.Context, *Warnings) {
	w := &Warnings{list: warningsOf(ctx)}
	return context.WithValue(ctx, warningsKey{}, w), w
}

// Warn adds a new warning to those of the context, if it gathers them. An error among the arguments does not tell
// where the store keeps its data.
func Warn(ctx context.Context, kind warn.Kind, format string, args ...any) {
	for i, arg := range args {
		if err, ok := arg.(error); ok {
			args[i] = redact.Places(err.Error())
		}
	}
	PassOn(ctx, []string{kind.Text(format, args...)})
}

// PassOn adds the warnings of another answer to those of the context, if it gathers them.
func PassOn(ctx context.Context, list []string) {
	_ = completeness.Refusal(ctx, list...) // A strict request gets the error when it ends.
	w, _ := ctx.Value(warningsKey{}).(*Warnings)
	if w == nil || len(list) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = append(w.list, list...)
}

// warningsOf returns a copy of the warnings that a context has gathered.
func warningsOf(ctx context.Context) []string {
	w, _ := ctx.Value(warningsKey{}).(*Warnings)
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.list)
}

// List returns the warnings, each once.
func (w *Warnings) List() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.Sort(w.list)
	w.list = slices.Compact(w.list)
	return w.list
}
