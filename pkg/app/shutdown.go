package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"logstore/internal/server"
	"logstore/pkg/push/writeapi"
)

// stopRequest lets an HTTP request stop the process.
type stopRequest struct {
	once sync.Once
	c    chan struct{}
}

func (s *stopRequest) send() { s.once.Do(func() { close(s.c) }) }

// shutdownIngester leaves the ring and takes no more pushes. The parameters select whether it flushes what is in
// memory, deletes the tokens, so that the next start takes new ones, and ends the process. It returns before the
// process has ended.
func (a *App) shutdownIngester(ctx context.Context, flush, deleteTokens, terminate bool) error {
	if !a.writes() {
		return a.errNoIngester()
	}
	a.drainSyslog()
	if !a.ingester.StopPushes() {
		return fmt.Errorf("%w: the ingester is not running", writeapi.ErrUnavailable)
	}
	a.logger.Info("ingester shutdown requested", "flush", flush, "delete_ring_tokens", deleteTokens, "terminate", terminate)
	a.beginLeaving()
	// A process that flushes and stays up has no lines to leave behind, but could record that only at its end.
	if terminate || !flush {
		a.ledger.BeginStop()
	}
	var err error
	if flush {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), a.set.Ingester.FlushTimeout)
		defer cancel()
		ctx, done := a.store.WhileAnswering(ctx)
		defer done()
		err = a.watermarks.Flush(ctx)
	} else {
		a.ingester.KeepUnflushed()
	}
	if deleteTokens {
		err = errors.Join(err, a.deleteTokens())
	}
	if terminate {
		a.stopping.send()
	}
	return err
}

// beginLeaving makes the member LEAVING. In a cluster, pushes then go to other members, so the log is sealed before
// any step that a kill may cut off. A single store needs its log for as long as it serves requests.
func (a *App) beginLeaving() {
	a.drainSyslog()
	a.ring.Leave()
	if a.set.Clustered && a.writes() {
		a.ingester.SealLogs()
	}
}

// deleteTokens removes the file with the member's ring tokens.
func (a *App) deleteTokens() error {
	path := a.set.Ring.TokensFile
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot delete this member's ring tokens: %w", err)
	}
	return nil
}

// lastStop deletes the ring tokens and the marker, if prepare_shutdown has set it: the member does not come back.
func (a *App) lastStop() {
	marker := server.ShutdownMarker(a.set.Server.ShutdownMarker)
	if set, err := marker.Get(); err != nil || !set {
		return
	}
	if err := errors.Join(a.deleteTokens(), marker.Set(false)); err != nil {
		a.logger.Error("cannot leave the ring", "err", err)
	}
}
