package completeness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
)

// ErrIncomplete is wrapped by the error of a strict request whose answer would warn of missing lines.
var ErrIncomplete = errors.New("incomplete answer")

// strictRequest remembers the first refusal of a request. So the request fails even if the code that got the refusal
// goes on without that read.
type strictRequest struct {
	why     string
	refusal atomic.Pointer[error]
}

type strictKey struct{}

// WithStrictReads returns the context of a request that must fail rather than warn of missing lines. why ends the text
// of its error.
func WithStrictReads(ctx context.Context, why string) context.Context {
	return context.WithValue(ctx, strictKey{}, &strictRequest{why: why})
}

// Refusal returns an error if the request is strict, and one of these warnings, or of those in earlier calls, says that
// lines may be missing.
func Refusal(ctx context.Context, warnings ...string) error {
	request, isStrict := ctx.Value(strictKey{}).(*strictRequest)
	if !isStrict {
		return nil
	}
	if i := slices.IndexFunc(warnings, MissesLines); i >= 0 {
		err := fmt.Errorf("%w: %s (%s)", ErrIncomplete, warnings[i], request.why)
		request.refusal.CompareAndSwap(nil, &err)
	}
	if err := request.refusal.Load(); err != nil {
		return *err
	}
	return nil
}
