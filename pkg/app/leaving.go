package app

import (
	"context"
	"time"

	"logstore/pkg/cluster"
)

// callCloseChunks tells members which open chunks this member is about to flush. Earlier releases ignore it.
var callCloseChunks = cluster.Call[[]byte, cluster.None]{
	Name:     "chunks.close",
	Question: cluster.Bytes,
	Answer:   cluster.Nothing,
	Timeout:  time.Second,
}

// closeChunks serves callCloseChunks.
func (a *App) closeChunks(_ context.Context, message []byte) (cluster.None, error) {
	a.ingester.CloseEqualChunks(message)
	return cluster.None{}, nil
}

// announceFlush makes the other replicas close their chunks where this member's shutdown closes them.
func (a *App) announceFlush() {
	for _, message := range a.ingester.OpenChunks() {
		callCloseChunks.Ask(context.Background(), a.members, cluster.Quick, message)
	}
}
