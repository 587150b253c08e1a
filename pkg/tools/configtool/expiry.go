package configtool

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/bytesize"
	"logstore/internal/diskbudget"
	"logstore/pkg/compactor"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/retention"
	"logstore/pkg/store"
	"logstore/pkg/tools/cli"
)

// previewExpiry returns what the retention and the size bounds of a configuration would delete from its bucket. It
// returns nil if the configuration keeps everything.
func previewExpiry(ctx context.Context, cfg *config.Config) (*compactor.Expiry, error) {
	set, err := componentconfig.New(cfg, componentconfig.ThisHost())
	if err != nil {
		return nil, err
	}
	overrides, err := cfg.Overrides()
	if err != nil {
		return nil, err
	}
	if set.Compactor.Policy(overrides).Keeps(retention.Policy{}) {
		return nil, nil
	}

	rules, err := set.IngestRules.Read()
	if err != nil {
		return nil, err
	}

	defer removeCreated(set.Directories())()
	buckets, err := bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		return nil, err
	}
	defer buckets.Close() //nolint:errcheck // nothing is written
	index, err := buckets.Index()
	if err != nil {
		return nil, err
	}
	stores, err := buckets.Chunks()
	if err != nil {
		return nil, err
	}
	chunks, err := store.New(store.Deps{Periods: set.Periods, Stores: stores})
	if err != nil {
		return nil, err
	}

	// The working directory of the configuration may belong to a running store.
	if set.Compactor.Directory, err = os.MkdirTemp("", "logstore-tool-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(set.Compactor.Directory)
	budget := diskbudget.New(diskbudget.Deps{Space: filesystem.DiskSpace})
	c, err := compactor.New(set.Compactor, compactor.Deps{
		Periods:  set.Periods,
		Bucket:   func(period int) objstore.Bucket { return index[period] },
		Chunks:   chunks,
		Limits:   overrides,
		MayLabel: rules.MayLabel,
		Disks:    func() ([]retention.Disk, error) { return set.ChunkDisks(budget, func() int64 { return 0 }) },
	})
	if err != nil {
		return nil, err
	}
	return c.Preview(ctx)
}

// addExpiry adds the preview to the report of a configuration whose buckets work.
func (r *Report) addExpiry(ctx context.Context) {
	expiry, err := previewExpiry(ctx, r.Config)
	if err != nil {
		r.Tried = append(r.Tried, Result{
			What:  "retention",
			Where: "preview",
			Error: "cannot tell what this file would delete: " + err.Error(),
		})
		return
	}
	if r.Deletes = expiry; expiry != nil {
		r.Warnings = append(r.Warnings, expiry.Warnings...)
	}
}

func writeExpiry(io *cli.IO, expiry *compactor.Expiry) error {
	if expiry == nil {
		return nil
	}
	if len(expiry.Losses) == 0 {
		_, err := fmt.Fprintln(io.Stdout, "\nThe retention of this file would delete nothing that is stored now.")
		return err
	}

	rows := [][]string{{"tenant", "days", "first day", "last day", "streams", "bytes"}}
	for _, l := range expiry.Losses {
		days, streams := strconv.Itoa(l.Days), strconv.Itoa(l.Streams)
		rows = append(rows, []string{l.Tenant, days, l.FirstDay, l.LastDay, streams, bytesize.FormatIEC(l.Bytes)})
	}
	const heading = "\nThe retention of this file would delete these logs from the bucket:"
	if _, err := fmt.Fprintln(io.Stdout, heading); err != nil {
		return err
	}
	return io.Table(rows...)
}
