package compactor

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

// unlistedBucket fails all listings.
type unlistedBucket struct{ objstore.Bucket }

var errUnlisted = errors.New("no listing")

func (unlistedBucket) List(context.Context, string, func(objstore.ObjectInfo) error, ...objstore.ListOption) error {
	return errUnlisted
}

// TestRetentionCannotBegin checks that passes that fail before they read a table are counted, since an alert depends on it.
func TestRetentionCannotBegin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.RetentionEnabled = true })
		b := w.bucket
		w.deps.Bucket = func(int) objstore.Bucket { return unlistedBucket{b} }
		w.restart()
		require.ErrorIs(t, w.comp.runPass(t.Context(), otherClaims{}), errUnlisted)
		require.EqualValues(t, 1, testutil.ToFloat64(w.comp.metrics.retentionRuns.WithLabelValues("failure")))
	})
}
