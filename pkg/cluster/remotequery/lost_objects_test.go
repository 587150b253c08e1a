package remotequery

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
)

// lossySource has no streams, and cannot read a file.
type lossySource struct{ logql.Queryable }

func (lossySource) Select(ctx context.Context, _ logql.Selection) ([]logql.Stream, error) {
	logql.FetchStatsOf(ctx).Lose("file of streams")
	return nil, nil
}

func (lossySource) LabelNames(ctx context.Context, _ logql.Selection) ([]string, error) {
	logql.FetchStatsOf(ctx).Lose("file of names\n")
	return nil, nil
}

// TestLossesOfPeers checks that the member that asks learns what its peer could not read.
func TestLossesOfPeers(t *testing.T) {
	m := startMember(t)
	Serve(m.server, Source{Logs: lossySource{}})
	remote := m.querier()
	fetches := &logql.FetchStats{}
	ctx := logql.WithFetchStats(tenant.Inject(t.Context(), "acme"), fetches)
	_, err := remote.Select(ctx, logql.Selection{})
	require.NoError(t, err)
	_, err = remote.LabelNames(ctx, logql.Selection{})
	require.NoError(t, err)
	lost, _ := fetches.Lost()
	require.Equal(t, []string{"file of names\n", "file of streams"}, lost)
}

// TestHandedOverSource checks that a member does not answer for lines that it may have given away during the read.
func TestHandedOverSource(t *testing.T) {
	m := startMember(t)
	Serve(m.server, Source{
		Logs:       lossySource{},
		Uploaded:   func() bool { return false },
		HandedOver: func() error { return errors.New("given to peers") },
	})
	remote := m.querier()
	_, err := remote.Select(tenant.Inject(t.Context(), "acme"), logql.Selection{})
	require.ErrorContains(t, err, "given to peers")
}

// TestUploadedSource checks that the member that asks is told, before it has the answer, of index files that are gone.
func TestUploadedSource(t *testing.T) {
	var uploaded atomic.Bool
	var told atomic.Int32
	m := startMember(t)
	Serve(m.server, Source{Logs: lossySource{}, Uploaded: uploaded.Load})
	remote := New(m.addr, Deps{Pool: m.pool, OnUploaded: func() { told.Add(1) }})
	for want := range int32(2) {
		_, err := remote.Select(tenant.Inject(t.Context(), "acme"), logql.Selection{})
		require.NoError(t, err)
		require.Equal(t, want, told.Load())
		uploaded.Store(true)
	}
}
