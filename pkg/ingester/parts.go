package ingester

import (
	"cmp"
	"math/rand/v2"

	"logstore/pkg/wal"
)

// buildParts builds the parts of an ingester, and opens the logs. A part gets only parts that are built before it, so
// none can reach the Ingester or a part that uses it.
func (i *Ingester) buildParts(deps *Deps) error {
	i.metrics = &metrics{targetSize: i.cfg.TargetSize}
	i.lifecycle, i.progress = new(lifecycle), new(progress)
	i.streams = newStreamMap(newestOfEarlierRuns(i.cfg.WALDir), i.metrics)
	i.memory = newMemoryAccount(i.cfg, i.lifecycle, i.metrics)
	peers := &peers{replicas: deps.Replicas, isSecondary: deps.IsSecondary, lifecycle: i.lifecycle}
	bounds := &chunkBounds{cfg: i.cfg}
	flushes := newFlushQueue()

	i.logs = newLogs(i.cfg, deps, flushes, i.metrics)
	if i.cfg.WALDir != "" {
		if err := i.logs.open(cmp.Or(deps.FS, wal.OS)); err != nil {
			return err
		}
	}

	i.describer = newDescriber(deps.SkipIndexes, peers, i.memory, i.metrics)
	i.sealer = &sealer{
		encoding:  i.cfg.Encoding,
		streams:   i.streams,
		memory:    i.memory,
		peers:     peers,
		describer: i.describer,
		flushes:   flushes,
		metrics:   i.metrics,
		log:       i.log,
		jobs:      newQueue[sealJob](),
	}
	i.spiller = &spiller{
		workers: i.cfg.SealWorkers,
		streams: i.streams,
		memory:  i.memory,
		logs:    i.logs,
		metrics: i.metrics,
		log:     i.log,
	}
	if deps.SkipIndexes != nil && deps.SkipIndexes.HasFields() {
		i.spiller.fieldShare = fieldShare
	}
	i.truncator = &walTruncator{
		cfg:      i.cfg,
		streams:  i.streams,
		memory:   i.memory,
		sealer:   i.sealer,
		spiller:  i.spiller,
		logs:     i.logs,
		metrics:  i.metrics,
		log:      i.log,
		requests: make(chan drainRequest),
		stopped:  make(chan struct{}),
	}
	i.flusher = &flusher{
		cfg:           i.cfg,
		periods:       deps.Periods,
		store:         deps.Store,
		keys:          deps.Keys,
		transfer:      deps.Transfer,
		answering:     deps.Answering,
		lifecycle:     i.lifecycle,
		streams:       i.streams,
		memory:        i.memory,
		peers:         peers,
		bounds:        bounds,
		describer:     i.describer,
		sealer:        i.sealer,
		logs:          i.logs,
		metrics:       i.metrics,
		log:           i.log,
		secondaryRank: rand.Uint32() | 1,
		flushes:       flushes,
		rows:          make(chan *memChunk, 1024),
		computing:     make(chan struct{}, i.cfg.SealWorkers),
	}
	i.appender = &appender{
		cfg:       i.cfg,
		periods:   deps.Periods,
		lifecycle: i.lifecycle,
		streams:   i.streams,
		memory:    i.memory,
		peers:     peers,
		bounds:    bounds,
		sealer:    i.sealer,
		metrics:   i.metrics,
		log:       i.log,
	}

	i.metrics.register(deps.Registry, i.streams, i.memory, flushes, i.logs)
	return nil
}

// newReplayer returns the part that exists only during the replay.
func (i *Ingester) newReplayer() *replayer {
	return &replayer{
		streams:     i.streams,
		memory:      i.memory,
		appender:    i.appender,
		spiller:     i.spiller,
		logs:        i.logs,
		progress:    i.progress,
		onDamage:    i.logsDamaged,
		metrics:     i.metrics,
		log:         i.log,
		known:       map[uint64]*replayStream{},
		flushedSeqs: map[uint64]seqSet{},
	}
}
