package background

import "sync"

// Queue runs jobs one after the other. Its goroutine ends when the queue is empty. The zero value rejects all jobs.
type Queue struct {
	limit int

	mu   sync.Mutex
	jobs []func()
	busy bool
}

// NewQueue returns a queue of at most limit waiting jobs.
func NewQueue(limit int) *Queue { return &Queue{limit: limit} }

// Add adds a job. It returns false if the queue is full.
func (q *Queue) Add(job func()) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.jobs) >= q.limit {
		return false
	}
	q.jobs = append(q.jobs, job)
	if !q.busy {
		q.busy = true
		go q.run()
	}
	return true
}

func (q *Queue) run() {
	for {
		q.mu.Lock()
		if len(q.jobs) == 0 {
			q.jobs, q.busy = nil, false
			q.mu.Unlock()
			return
		}
		job := q.jobs[0]
		q.jobs[0] = nil
		q.jobs = q.jobs[1:]
		q.mu.Unlock()
		job()
	}
}
