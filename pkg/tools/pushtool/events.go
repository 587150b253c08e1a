package pushtool

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"

	"logstore/internal/lru"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/kube"
)

const (
	// maxQueued is the number of lines that wait during an outage of the store. Then the watches wait, too.
	maxQueued = 20_000
	// recentBytes bounds the lines that are remembered, since each change of a pod shows its last death again.
	recentBytes = 4 << 20
)

// watchCluster is push -kubernetes-events.
func (p *pusher) watchCluster(ctx context.Context, _ []string) error {
	watcher, err := kube.NewWatcher(p.flags.apiServer, p.io.Env)
	if err != nil {
		return cli.Usagef("-kubernetes-events: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	items, failed := make(chan []pushItem, maxQueued), make(chan error, 1)
	var emitting sync.Mutex
	recent := lru.New[string, bool](recentBytes)
	emit := func(line kube.Line) {
		if p.flags.exclude.HasFile(line.LogFile()) {
			return
		}
		emitting.Lock()
		defer emitting.Unlock()
		item := p.flags.itemOf(line)
		key := fmt.Sprint(item.labels, item.entry.Timestamp, line.Text)
		if _, isSent := recent.Get(key); isSent {
			return
		}
		recent.Put(key, true, int64(len(key)))
		p.metrics.unread.Add(float64(item.entry.Size()))
		select {
		case items <- []pushItem{item}:
		case <-ctx.Done():
		}
	}
	go func() {
		defer close(items)
		failed <- watcher.Run(ctx, emit, func(err error) { p.io.Notef("%v", err) })
	}()

	p.push = withLabelsForMetadata(p.push)
	sending, giveUp := withGrace(ctx)
	defer giveUp()
	return p.forward(sending, ctx.Done(), items, failed)
}

func (p *pushFlags) itemOf(line kube.Line) pushItem {
	maps.Copy(line.Labels, p.labels)
	maps.Copy(line.Metadata, p.metadata)
	for _, pairs := range []map[string]string{line.Labels, line.Metadata} {
		maps.DeleteFunc(pairs, func(_, value string) bool { return value == "" })
	}
	entry := wire.PushEntry{
		Timestamp: line.Time.UnixNano(),
		Line:      []byte(line.Text),
		Metadata:  metadataOf(line.Metadata),
	}
	return pushItem{labels: client.FormatLabels(line.Labels), entry: entry}
}

// withLabelsForMetadata makes labels of the metadata once the store has refused metadata, as one with an old schema
// does. Without them, no death would be marked.
func withLabelsForMetadata(push pushFunc) pushFunc {
	takesMetadata := true
	return func(ctx context.Context, streams []wire.PushStream) error {
		if takesMetadata {
			err := push(ctx, streams)
			if refused, ok := errors.AsType[*client.StatusError](err); !ok || !refused.DisallowsMetadata() {
				return err
			}
			takesMetadata = false
		}
		var batch pushBatch
		for _, stream := range streams {
			for _, entry := range stream.Entries {
				labels := strings.TrimSuffix(stream.Labels, "}")
				for _, pair := range entry.Metadata {
					labels += ", " + pair.Name + "=" + strconv.Quote(pair.Value)
				}
				entry.Metadata = nil
				batch.add(&pushItem{labels: labels + "}", entry: entry})
			}
		}
		return push(ctx, batch.request())
	}
}
