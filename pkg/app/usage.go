package app

import (
	"context"
	"maps"
	"time"

	"logstore/pkg/analysis/usage"
	"logstore/pkg/cluster"
	"logstore/pkg/querier"
)

// callUsage asks a member for its discards and its inventory.
var callUsage = cluster.Call[usage.Question, usage.Answer]{
	Name:     "usage",
	Question: cluster.JSON[usage.Question](),
	Answer:   cluster.JSON[usage.Answer](),
	Timeout:  3 * time.Second,
}

// callChunkSizes asks a member for the sizes of the chunks that it has flushed lately.
var callChunkSizes = cluster.Call[querier.SizeQuestion, querier.ChunkSizes]{
	Name:     "usage.chunk-sizes",
	Question: cluster.JSON[querier.SizeQuestion](),
	Answer:   cluster.JSON[querier.ChunkSizes](),
	Timeout:  3 * time.Second,
}

// peerSizes joins the answers of the peers. The querier warns of the chunks that stay unknown.
func (a *App) peerSizes(ctx context.Context, q querier.SizeQuestion) querier.ChunkSizes {
	sizes := querier.ChunkSizes{}
	for _, other := range callChunkSizes.Ask(ctx, a.members, cluster.Reachable, q) {
		maps.Copy(sizes, other.Value)
	}
	return sizes
}

// newUsageReporter returns the reporter of this member, and answers the reporters of the others.
func (a *App) newUsageReporter() *usage.Reporter {
	started := time.Now()
	callUsage.Serve(a.rpcServer, func(_ context.Context, q usage.Question) (usage.Answer, error) {
		return a.ownUsage(q, started), nil
	})
	callChunkSizes.Serve(a.rpcServer, func(_ context.Context, q querier.SizeQuestion) (querier.ChunkSizes, error) {
		return q.Answer(a.store.Chunk)
	})
	ask := func(ctx context.Context, q usage.Question) []usage.Answer {
		answers := []usage.Answer{a.ownUsage(q, started)}
		for _, other := range callUsage.Ask(ctx, a.members, cluster.Processes, q) {
			other.Value.Member, other.Value.Err = other.Member.ID, other.Err
			answers = append(answers, other.Value)
		}
		return answers
	}
	return &usage.Reporter{Querier: a.querier, Limits: a.limits, Ask: ask}
}

func (a *App) ownUsage(q usage.Question, started time.Time) usage.Answer {
	inventory, failed := a.inventory.Last()
	answer := usage.Answer{Member: a.ring.Self().ID, ListingFailed: failed}
	answer.Discards = a.discards.Counts(q.WantsDiscards)
	if a.writes() {
		answer.CountsSince = started
	}
	if inventory == nil {
		return answer
	}

	answer.Storage = inventory.Summarize(q.Wants)
	if q.Disks {
		disks, _ := a.chunkDisks() // Some systems do not tell how full a disk is, and so get no forecast.
		for _, d := range disks {
			answer.Storage.Disks = append(answer.Storage.Disks, inventory.Forecast(d, a.set.Compactor.Policy(a.limits)))
		}
	}
	return answer
}
