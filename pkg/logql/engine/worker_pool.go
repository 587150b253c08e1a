package engine

import "logstore/internal/growstack"

// workerPool is the worker pool of one query. It reuses goroutines, whose stacks have grown: growing a new one for each
// chunk takes a tenth of the CPU time of a query over many small chunks. One goroutine submits its jobs.
type workerPool struct {
	jobs chan func() error
	// start starts a goroutine. The function that it is given returns the first error of a job, and takes no job after it.
	start func(func() error)
}

func newWorkerPool(start func(func() error)) *workerPool {
	return &workerPool{jobs: make(chan func() error), start: start}
}

// run passes a job to an idle goroutine, or to a new one.
func (p *workerPool) run(job func() error) {
	select {
	case p.jobs <- job:
		return
	default:
	}
	p.start(func() error {
		growstack.Grow()
		err := job()
		for err == nil {
			next, ok := <-p.jobs
			if !ok {
				return nil
			}
			err = next()
		}
		return err
	})
}

// close ends the goroutines when their jobs are done. run must not be called after it.
func (p *workerPool) close() { close(p.jobs) }
