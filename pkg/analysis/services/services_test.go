package services

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/search"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// slowIndex has no labels, and takes a second to say so.
type slowIndex struct{ search.Querier }

func (slowIndex) LabelNames(context.Context, querier.LabelRequest) ([]string, error) {
	time.Sleep(time.Second)
	return nil, nil
}

func TestRangesAreLookedUpTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		req := Request{Range: model.Interval{End: int64(time.Hour)}, Step: time.Minute, Shift: time.Hour}
		_, err := Read(t.Context(), slowIndex{}, req)
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began))
	})
}
