package configtool

import (
	"context"
	"errors"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/memberdir"
)

// checkLokiWAL returns an error if Loki has left a write-ahead log with lines that the bucket may lack.
func checkLokiWAL(ctx context.Context, cfg *config.Config) error {
	wals := memberdir.FindLokiWALs(cfg.LokiDirectories())
	if len(wals) == 0 {
		return nil
	}
	set, err := componentconfig.New(cfg, componentconfig.ThisHost())
	if err != nil {
		return err
	}
	defer removeCreated(set.Directories())()
	buckets, err := bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		return err
	}
	defer buckets.Close() //nolint:errcheck // nothing is written
	index, err := buckets.Index()
	if err != nil {
		return err
	}
	chunks, err := buckets.Chunks()
	if err != nil {
		return err
	}
	for _, wal := range wals {
		err = errors.Join(err, wal.Check(ctx, fsck.Bucket{Periods: buckets.Periods, Index: index, Chunks: chunks}))
	}
	return err
}

// addLokiWAL adds the warning about Loki's write-ahead log to the report of a configuration whose buckets work.
func (r *Report) addLokiWAL(ctx context.Context) {
	if err := checkLokiWAL(ctx, r.Config); err != nil {
		r.Warnings = append(r.Warnings, err.Error())
	}
}
