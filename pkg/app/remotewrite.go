package app

import (
	"context"
	"time"

	"logstore/pkg/ruler/remotewrite"
	"logstore/pkg/ruler/rules"
)

// newRemoteWrite builds the remote write of recording rules.
func (a *App) newRemoteWrite() error {
	c := a.set.RemoteWrite
	c.Targets = func(tenant string) ([]remotewrite.Target, error) {
		return a.set.ReceiversOf(tenant, a.limits.For(tenant))
	}
	c.Replay = func(tenant string) bool { return a.limits.For(tenant).RulerEnableWALReplay }
	if a.build.Version != "" {
		c.UserAgent += "/" + a.build.Version
	}
	var err error
	a.remote, err = remotewrite.New(c, a.registry, a.logger.With("component", "remote_write"))
	return err
}

// drainRemote is how long a shutdown waits until receivers have taken the last samples.
const drainRemote = 3 * time.Second

// runRemoteWrite sends samples until ctx ends, and then those in the queue for at most drainRemote.
func (a *App) runRemoteWrite(ctx context.Context) error {
	own, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		a.remote.Drain(drainRemote)
		cancel()
	})()
	return a.remote.Run(own)
}

// record queues samples for the receivers of a tenant.
func (a *App) record(_ context.Context, tenant string, samples []rules.Sample) error {
	out := make([]remotewrite.Sample, len(samples))
	for i, s := range samples {
		out[i] = remotewrite.Sample(s)
	}
	return a.remote.Append(tenant, out)
}
