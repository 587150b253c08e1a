package fanout

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTailBesideLoki(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		lokiRuns := func() bool { return time.Since(begin) >= time.Minute && time.Since(begin) < 2*time.Minute }
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()

		var reports []bool
		reportLoki(ctx, lokiRuns, func(since time.Time, over bool) {
			require.Equal(t, time.Minute, since.Sub(begin))
			reports = append(reports, over)
		})
		require.Equal(t, []bool{false, true}, reports)
	})
}
