package tail_test

import (
	"errors"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier/tail"
)

// TestStrictTailEndsWhenItMissesLines loses a member after the tail has sent its past lines.
func TestStrictTailEndsWhenItMissesLines(t *testing.T) {
	src, hub := enginetest.New(enginetest.Options{}), &pushes{}
	past := time.Now().Add(-time.Minute).UnixNano()
	src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: past, Line: "past"})
	expr, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)

	ctx := completeness.WithStrictReads(tenant.Inject(t.Context(), "x"), "a test")
	request := tail.Request{Text: expr.String(), Expr: expr, Start: past, Limit: 1}
	err = newServer(t, hub, nil, src).Tail(ctx, request, func(f *tail.Frame) error {
		if len(f.Dropped) > 0 {
			return errors.New("the tail has gone on")
		}
		hub.missed(time.Now(), false)
		return nil
	})
	require.ErrorIs(t, err, completeness.ErrIncomplete)
}
