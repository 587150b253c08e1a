package logql

import (
	"context"
	"sync"

	"logstore/internal/iolock"
)

type memoryKey struct{}

// WithMemoryAnswers makes the reads of a request call answers, once and only when the object store does not respond, to
// decide whether they may continue without it.
func WithMemoryAnswers(ctx context.Context, answers func() bool) context.Context {
	var asking iolock.Mutex // answers calls other members.
	once := sync.OnceValue(answers)
	return context.WithValue(ctx, memoryKey{}, func() bool {
		asking.Lock()
		defer asking.Unlock()
		return once()
	})
}

// MemoryAnswers reports whether the memory of the ingesters can answer a request at least in part, so that it
// continues, with a warning, without an object store that does not respond. It may block for a moment. Without
// WithMemoryAnswers it returns true.
func MemoryAnswers(ctx context.Context) bool {
	answers, ok := ctx.Value(memoryKey{}).(func() bool)
	return !ok || answers()
}
