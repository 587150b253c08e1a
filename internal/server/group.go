package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"logstore/internal/background"
)

// Group are the running parts of the process. Each has a context of its own, so that they can be stopped in order.
type Group struct {
	ctx     context.Context
	logger  *slog.Logger
	states  *States
	running map[string]*service
	failed  chan struct{}
}

type service struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error
}

// NewGroup returns a group without services. The end of ctx asks the process to stop.
func NewGroup(ctx context.Context, logger *slog.Logger, states *States) *Group {
	return &Group{ctx: ctx, logger: logger, states: states, running: map[string]*service{}, failed: make(chan struct{}, 1)}
}

// Start runs a part until Stop ends it; the end of the group's context does not stop it.
func (p *Group) Start(name string, run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(p.ctx))
	pt := &service{cancel: cancel, done: make(chan struct{})}
	p.running[name] = pt
	p.states.Set(name, "Running")
	go func() {
		defer close(pt.done)
		pt.err = run(ctx)
		if ctx.Err() == nil && pt.err == nil {
			pt.err = errors.New("the service stopped unexpectedly")
		}
		if ctx.Err() == nil {
			p.states.Set(name, "Failed")
			p.logger.Error("service failed", "part", name, "err", pt.err)
			background.Wake(p.failed)
		}
	}()
}

// Wait returns when the process is asked to end, by its context or by stopping, or a part has failed.
func (p *Group) Wait(stopping <-chan struct{}) {
	select {
	case <-stopping:
	case <-p.ctx.Done():
	case <-p.failed:
	}
}

// Stop ends the parts in the given order, each after the one before it has ended.
func (p *Group) Stop(names ...string) error {
	var errs []error
	for _, name := range names {
		pt := p.running[name]
		if pt == nil { // This process has no such part.
			continue
		}
		begin := time.Now()
		pt.cancel()
		<-pt.done
		if pt.err != nil && !errors.Is(pt.err, context.Canceled) {
			errs = append(errs, fmt.Errorf("%s: %w", name, pt.err))
			continue
		}
		p.states.Set(name, "Terminated")
		p.logger.Debug("stopped", "part", name, "duration", time.Since(begin))
	}
	return errors.Join(errs...)
}

// IfAny returns run, or, if the part does not exist, a function that waits until ctx ends.
func IfAny(there bool, run func(context.Context) error) func(context.Context) error {
	if there {
		return run
	}
	return func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}
}
