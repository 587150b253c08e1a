package admin

import (
	"context"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/compactor"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// deletesOf reads the delete requests of a bucket.
func deletesOf(ctx context.Context, b *opened) (*deletes.Store, error) {
	s, err := b.store()
	if err != nil {
		return nil, err
	}
	return s.Requests, s.Requests.Refresh(ctx)
}

// store opens the state of the bucket's store.
func (b *opened) store() (*fsck.Store, error) {
	s, err := componentconfig.New(b.cfg, componentconfig.ThisHost())
	if err != nil {
		return nil, err
	}
	state, err := b.buckets.State()
	if err != nil {
		return nil, err
	}
	overrides, err := b.cfg.Overrides() // Delete requests read levels by the fields of their tenant.
	if err != nil {
		overrides, err = limits.New(b.cfg.Limits.Limits) // This machine may lack the runtime file.
	}
	if err != nil {
		return nil, err
	}
	cfg := s.Deletes
	cfg.Directory = filepath.Join(b.Dir, "deletes")
	requests, err := deletes.New(cfg, deletes.Deps{
		Bucket:     state.Deletes,
		Limits:     overrides,
		Registerer: prometheus.NewRegistry(),
	})
	if err != nil {
		return nil, err
	}
	out := &fsck.Store{
		Bucket:         b.Bucket,
		Homes:          state.Homes(),
		Requests:       requests,
		DeletesEnabled: b.cfg.Compactor.RetentionEnabled,
	}
	out.Retention = func(ctx context.Context) ([]retention.Policy, int64, error) {
		expired, err := compactor.ReadExpired(ctx, out.Home(fsck.RetentionKind), b.Index)
		if len(expired.Policies) == 0 { // A bucket of Loki has no record of its retention.
			expired.Policies = []retention.Policy{configuredRetention(b.cfg)}
		}
		return expired.Policies, expired.SizeHorizon, err
	}
	return out, nil
}

// knowDeletes sets b.Deleted to the processed delete requests of the bucket. If they cannot be read, the command
// continues without them: it may be needed to repair the cause.
func (b *opened) knowDeletes(ctx context.Context, o *cli.IO) {
	r, err := deletesOf(ctx, b)
	if err != nil {
		o.Notef("%v: unindexed chunks may contain deleted lines, and rebuild-index would bring them back", err)
		return
	}
	b.Deleted = r.Applied
}
