package logcli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"logstore/internal/atomicfile"
	"logstore/internal/backoff"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// followFiles is push -follow. It returns nil when it is stopped.
func (p *pushFlags) followFiles(ctx context.Context, out *cli.IO, cl *client.Client, args []string) error {
	out.Stderr = &lockedWriter{w: out.Stderr} // The files are watched while a request is retried.
	to := newPusher(p, cl, out)
	limited := false
	p.set.Visit(func(f *flag.Flag) { limited = limited || f.Name == "retries" })
	if !limited {
		once := cl.WithoutRetries()
		to.push = to.retrying(ctx, func(ctx context.Context, streams []wire.PushStream) error {
			return once.Push(ctx, streams, p.compression)
		})
	}
	err := to.ship(ctx, args)
	to.progress.End()
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("after %s: %w", to.pushed(), err)
	}
	if to.refused.requests > 0 {
		out.Notef("%v", to.refused.err(to.stored))
	}
	if !p.quiet {
		out.Notef("stopped after %s", to.pushed())
	}
	return nil
}

type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}

// retrying returns a function that repeats a request until the store has judged its lines, or until stop ends. An error
// that looks permanent, such as status 401, is repeated only after a first success. Before that it is a mistake in the
// command, and afterwards a mistake that somebody will undo.
func (p *pusher) retrying(stop context.Context, once pushFunc) pushFunc {
	return func(ctx context.Context, streams []wire.PushStream) error {
		var told time.Time
		for try := 0; ; try++ {
			err := once(ctx, streams)
			var refused *client.StatusError
			switch {
			case err == nil:
				if try > 0 && !p.flags.quiet {
					p.io.Notef("the store takes lines again")
				}
				return nil
			case errors.As(err, &refused) && (refused.RejectsLines() || refused.IsTooLarge()),
				!client.Temporary(err) && p.requests == 0, stop.Err() != nil:
				return err
			}
			if !p.flags.quiet && time.Since(told) >= time.Minute {
				told = time.Now()
				p.io.Notef("%v; trying again until it succeeds", err)
			}
			if err := backoff.Sleep(stop, max(p.client.Pause(try, err), time.Millisecond)); err != nil {
				return err
			}
		}
	}
}

// shipper sends the entries of followed files, each once.
//
// The store keeps one of several equal entries, so a request may be repeated. But an entry that is read again need not
// be equal: it may have the time of reading, or more lines than before. So each request is saved before it is sent,
// together with the positions behind it. These positions take effect when the store has acknowledged the request: a
// start repeats the saved request before it reads on.
//
// One request is on its way at a time, and nothing is read meanwhile. So memory is bounded during an outage.
type shipper struct {
	*pusher
	paths    []string
	file     *positionsFile
	follower *logfile.Follower
	// converters has the converter of each log.
	converters map[string]*logConverter
	// batchBegin is when the batch got its first entry.
	batchBegin time.Time

	// saved is what the file has, as of savedAt. unsaved is set while it cannot be written.
	saved   *positions
	savedAt time.Time
	unsaved bool
}

// followRemembered bounds the memory of pushTimes for a service to about 5 MB.
const followRemembered = 1 << 17

// ship follows files until ctx ends, or until a request has failed for good. Pipes are read first, to their ends.
func (p *pusher) ship(ctx context.Context, args []string) error {
	paths, pipes, err := splitPipes(args)
	if err != nil {
		return err
	}
	if len(pipes) > 0 {
		if err := p.run(ctx, pipes); err != nil || len(paths) == 0 {
			return err
		}
	}
	file, err := p.openPositions(paths)
	if err != nil {
		return err
	}
	defer file.close()
	s := &shipper{pusher: p, paths: paths, file: file, converters: map[string]*logConverter{}}
	if err := s.load(); err != nil {
		return fmt.Errorf("cannot read the positions in %s: %w", file.path, err)
	}
	p.times.restore(s.saved.Times)
	p.times.limit = followRemembered
	s.follower = logfile.NewFollower(logfile.FollowConfig{
		Paths:     paths,
		Ignore:    file.owns,
		Options:   p.flags.options(time.Time{}),
		Positions: s.saved.Files,
		SamePaths: slices.Equal(s.saved.Paths, paths),
		Problem:   s.tellProblem,
		Guessed:   func(log string, g logfile.Guesses) { s.converterOf(log).tellGuesses(g) },
	})
	defer s.follower.Close()
	return s.loop(ctx)
}

// splitPipes returns the arguments that can be followed as sorted absolute paths, and those that can be read only once.
func splitPipes(args []string) (paths, pipes []string, err error) {
	for _, arg := range args {
		if info, err := os.Stat(arg); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			pipes = append(pipes, arg)
			continue
		}
		path, err := filepath.Abs(arg)
		if err != nil {
			return nil, nil, err
		}
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return slices.Compact(paths), pipes, nil
}

func (s *shipper) load() (err error) {
	if s.flags.restart {
		s.saved = &positions{}
		return nil
	}
	if s.saved, err = s.file.load(); !errors.Is(err, errNoPositions) {
		return err
	}
	moved, failed := atomicfile.Quarantine(s.file.path)
	if failed == nil {
		s.saved = &positions{}
		s.io.Notef("all files are read from their beginnings, and %s is now %s: %v", s.file.path, moved, err)
	}
	return failed
}

func (s *shipper) tellProblem(err error) {
	if errors.Is(err, logfile.ErrDateOrder) {
		err = fmt.Errorf("%w: say -date-order=dmy or -date-order=mdy", err)
	}
	s.io.Notef("%v", err)
}

func (s *shipper) loop(ctx context.Context) error {
	s.follower.Poll()
	if request := s.saved.request(); len(request) > 0 {
		if err := s.deliver(ctx, request); err != nil {
			return err
		}
	}
	s.save(nil)
	for polled := time.Now(); ; {
		full := false
		more := ctx.Err() == nil && s.follower.Read(func(log string, e logfile.Entry) bool {
			full = !s.take(log, e)
			return !full
		})
		stopped := ctx.Err() != nil
		if s.batch.lines > 0 && (full || stopped || time.Since(s.batchBegin) >= s.flags.wait) {
			request := s.batch.request()
			s.batch = pushBatch{}
			s.save(request)
			if err := s.deliver(ctx, request); err != nil {
				return err
			}
		}
		if s.batch.lines == 0 && (stopped || !more && time.Since(s.savedAt) >= time.Second) {
			s.save(nil)
		}
		if stopped {
			return ctx.Err()
		}
		if !more {
			_ = backoff.Sleep(ctx, min(logfile.PollInterval, s.flags.wait)) // The next round sees the end of ctx.
		}
		if time.Since(polled) >= logfile.PollInterval {
			s.follower.Poll()
			polled = time.Now()
		}
	}
}

// take adds an entry to the batch, or reports that the batch is full.
func (s *shipper) take(log string, e logfile.Entry) bool {
	c := s.converterOf(log)
	own, added := wire.PushEntry{Line: e.Text, Metadata: e.Metadata}, wire.PushEntry{Metadata: c.metadata}
	if !s.hasRoom(own.Size() + added.Size()) {
		return false
	}
	item, err := c.convert(e)
	if err != nil {
		s.tellProblem(fmt.Errorf("passed over %w", err))
		return true
	}
	if s.batch.lines == 0 {
		s.batchBegin = time.Now()
	}
	s.batch.add(&item)
	return true
}

func (s *shipper) converterOf(log string) *logConverter {
	if s.converters[log] == nil {
		s.converters[log] = s.converter(log, s.flags.labelsOf(log))
	}
	return s.converters[log]
}

// deliver sends a request, and watches the files until it is acknowledged.
func (s *shipper) deliver(ctx context.Context, request []wire.PushStream) error {
	sending, giveUp := withGrace(ctx)
	defer giveUp()
	sent := make(chan error)
	go func() { sent <- s.send(sending, request) }()
	ticker := time.NewTicker(logfile.PollInterval)
	defer ticker.Stop()
	for {
		select {
		case err := <-sent:
			return err
		case <-ticker.C:
			s.follower.Poll()
		}
	}
}

// save writes the positions if they have changed. Each entry that was taken must be acknowledged or in the request. If
// the file cannot be written, as on a full disk, the lines are sent all the same.
func (s *shipper) save(request []wire.PushStream) {
	s.savedAt = time.Now()
	files := s.follower.Positions()
	unchanged := slices.Equal(files, s.saved.Files) && slices.Equal(s.paths, s.saved.Paths)
	if unchanged && len(request)+len(s.saved.Unacknowledged) == 0 && !s.unsaved {
		return
	}
	converters, streams := map[string]*logConverter{}, map[string]bool{}
	for _, f := range files {
		converters[f.Log] = s.converterOf(f.Log)
		streams[converters[f.Log].labels] = true
	}
	s.converters = converters
	s.saved = &positions{
		Version:        positionsVersion,
		Paths:          s.paths,
		Files:          files,
		Times:          s.times.retain(streams),
		Unacknowledged: savedRequest(request),
	}
	err := s.file.save(s.saved)
	if err != nil && !s.unsaved {
		s.tellProblem(fmt.Errorf("cannot save the positions, so the next start may repeat lines: %w", err))
	}
	s.unsaved = err != nil
}
