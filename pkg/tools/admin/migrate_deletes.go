package admin

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/tools/cli"
)

// requests are the delete requests of a bucket. Store is nil if they are disabled.
type requests struct{ *deletes.Store }

// deletesOf reads the delete requests of a bucket.
func deletesOf(ctx context.Context, b *opened) (requests, error) {
	s, err := componentconfig.New(b.cfg, componentconfig.ThisHost())
	if err != nil || s.Deletes == nil {
		return requests{}, err
	}
	state, err := b.buckets.State()
	if err != nil {
		return requests{}, err
	}
	overrides, err := limits.New(b.cfg.Limits.Limits)
	if err != nil {
		return requests{}, err
	}
	cfg := *s.Deletes
	cfg.Directory = filepath.Join(b.Dir, "deletes")
	store, err := deletes.New(cfg, deletes.Deps{
		Bucket:     state.Deletes[0],
		Others:     state.Deletes[1:],
		Limits:     overrides,
		Registerer: prometheus.NewRegistry(),
	})
	if err != nil {
		return requests{}, err
	}
	return requests{store}, store.Refresh(ctx)
}

// knowDeletes sets b.Deleted to the processed delete requests of the bucket. If they cannot be read, the command
// continues without them: it may be needed to repair the cause.
func (b *opened) knowDeletes(ctx context.Context, o *cli.IO) {
	r, err := deletesOf(ctx, b)
	switch {
	case err != nil:
		o.Notef("%v: chunks that no table names may have deleted lines, and rebuild-index brings them back", err)
	case r.Store != nil:
		b.Deleted = r.Applied
	}
}

// copyTo copies the requests to another bucket, and prints a note if some are not processed yet.
func (r requests) copyTo(ctx context.Context, o *cli.IO, to *opened, write bool) (int, error) {
	if r.Store == nil {
		return 0, nil
	}
	waiting, all := 0, r.Requests("")
	for i := range all {
		if all[i].Status() != deletes.Processed {
			waiting++
		}
	}
	if waiting > 0 {
		o.Notef("%s not carried out yet: the new configuration does it. Do not start the store with the old one any more, or migrate again afterwards", plural(int64(waiting), "delete request"))
	}
	if !write || len(all) == 0 {
		return 0, nil
	}
	there, err := deletesOf(ctx, to)
	if err != nil {
		return 0, err
	}
	if there.Store == nil {
		return 0, fmt.Errorf("%s cannot go along, and deleted lines could come back: the new configuration has no delete requests; set compactor.retention_enabled and compactor.delete_request_store",
			plural(int64(len(all)), "delete request"))
	}
	return r.CopyTo(ctx, there.Store)
}
