package shipper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/lru"
)

// pool holds the open index files by path, with reference counts.
type pool struct {
	limit int
	count prometheus.Gauge

	mu    sync.Mutex
	files map[string]*pooledFile
	// idle holds the files without references.
	idle *lru.Cache[string, *pooledFile]
}

// pooledFile is the file of a path. After it was removed from the pool, it is closed with its last reference.
type pooledFile struct {
	path string
	// opening is set while the file is being opened, openedFile afterwards.
	opening *inflightCall
	openedFile
	refs int
}

// openedFile is an open file.
type openedFile struct {
	file io.Closer
	// closed is set for a file in memory. Such a file is closed with its last reference, and then closed is called.
	closed func()
}

func (f *openedFile) close() error {
	if f.closed != nil {
		defer f.closed()
	}
	return f.file.Close()
}

func newPool(limit int, count prometheus.Gauge) *pool {
	return &pool{limit: limit, count: count, files: make(map[string]*pooledFile), idle: lru.New[string, *pooledFile](math.MaxInt64)}
}

// acquire returns the open file of a path and a function that releases it. Concurrent callers share one call of open.
func (p *pool) acquire(ctx context.Context, path string, open func(context.Context) (openedFile, error)) (file io.Closer, release func(), err error) {
	var e *pooledFile
	err = doOrWait(ctx, &p.mu, func() (**inflightCall, bool) {
		if e = p.files[path]; e == nil {
			e = &pooledFile{path: path}
			p.files[path] = e
		}
		if e.file == nil {
			return &e.opening, false
		}
		e.refs++
		p.idle.Remove(path)
		return &e.opening, true
	}, func(ctx context.Context) error {
		opened, err := open(ctx)
		p.mu.Lock()
		defer p.mu.Unlock()
		if err != nil {
			p.removeLocked(e)
			return err
		}
		e.openedFile, e.refs = opened, 1
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	return e.file, sync.OnceFunc(func() { p.release(e) }), nil
}

// release releases a reference, and closes idle files beyond the limit.
func (p *pool) release(e *pooledFile) {
	p.mu.Lock()
	e.refs--
	var closing []*pooledFile
	switch {
	case e.refs > 0:
	case e.closed != nil || p.files[e.path] != e:
		p.removeLocked(e)
		closing = append(closing, e)
	default:
		p.idle.Put(e.path, e, 1)
	}
	for p.idle.Len() > 0 && len(p.files) > p.limit {
		_, old, _ := p.idle.Oldest()
		p.removeLocked(old)
		closing = append(closing, old)
	}
	p.count.Set(float64(len(p.files)))
	p.mu.Unlock()
	for _, f := range closing {
		_ = f.close()
	}
}

// removeLocked removes a file from the pool, unless it was replaced by another.
func (p *pool) removeLocked(e *pooledFile) {
	if p.files[e.path] == e {
		delete(p.files, e.path)
		p.idle.Remove(e.path)
	}
}

// isOpen reports whether acquire would find the file of a path open.
func (p *pool) isOpen(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.files[path]
	return e != nil && e.file != nil
}

// reads reports whether the file of a path has references or is being opened.
func (p *pool) reads(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.files[path]
	return e != nil && (e.refs > 0 || e.opening != nil)
}

// forget removes a file from the pool and from the disk. It is closed with its last reference.
func (p *pool) forget(path string) error {
	p.mu.Lock()
	e := p.files[path]
	if e != nil {
		p.removeLocked(e)
	}
	closing := e != nil && e.file != nil && e.refs == 0
	p.count.Set(float64(len(p.files)))
	p.mu.Unlock()
	var err error
	if closing {
		err = e.close()
	}
	if rmErr := os.Remove(path); rmErr != nil && !errors.Is(rmErr, os.ErrNotExist) {
		err = errors.Join(err, fmt.Errorf("cannot remove index file: %w", rmErr))
	}
	return err
}

// close closes all files, those with references when they are released.
func (p *pool) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	for _, e := range p.files {
		p.removeLocked(e)
		if e.file != nil && e.refs == 0 {
			err = errors.Join(err, e.close())
		}
	}
	return err
}
