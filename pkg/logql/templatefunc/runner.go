package templatefunc

import (
	"bytes"
	"fmt"
	"text/template"
	"time"

	"logstore/internal/cpupool"
)

// maxKeptOutput bounds the buffer that a Runner keeps for the next line: there are many runners.
const maxKeptOutput = 64 << 10

// Entry is what a template can read.
type Entry struct {
	Line []byte
	// Timestamp is in nanoseconds since 1970.
	Timestamp int64
	Labels    map[string]string
}

// Runner runs one template. It is not safe for concurrent use.
type Runner struct {
	template *Template
	regexps  *RegexpCache
	// bound is a copy of the template whose functions are the runner's methods. It is nil before the first line.
	bound  *template.Template
	output printed

	// The remaining fields are the arguments of the current call of Append, for the functions.
	line      []byte
	timestamp int64
	budget    *Budget
	cpu       *cpupool.Slot
	// depth is how deep template calls are nested.
	depth int
}

// NewRunner returns a runner of the template. All runners of a query share one cache.
func NewRunner(t *Template, regexps *RegexpCache) *Runner {
	return &Runner{template: t, regexps: regexps}
}

// Append runs the template on an entry and appends what it prints to dst. It counts text and steps against the budget
// of the entry, and reports its work to cpu, which may be nil. With an error it returns dst as it was.
func (r *Runner) Append(cpu *cpupool.Slot, dst []byte, e Entry, budget *Budget) ([]byte, error) {
	if r.bound == nil {
		t, err := r.template.tmpl.Clone()
		if err != nil {
			return dst, fmt.Errorf("cannot clone template: %w", err)
		}
		r.bound = t.Funcs(templateFuncs(r))
	}

	r.line, r.timestamp = e.Line, e.Timestamp
	r.budget, r.cpu, r.depth = budget, cpu, 0
	r.output.Reset()
	defer r.release()

	err := r.bound.Execute(&r.output, e.Labels)
	full := budget.take(r.output.Len()) // What a failing template has printed counts, too.
	if err != nil {
		return dst, err
	}
	if full != nil {
		return dst, full
	}
	return append(dst, r.output.Bytes()...), nil
}

func (r *Runner) release() {
	r.line, r.budget, r.cpu = nil, nil, nil
	if r.output.Cap() > maxKeptOutput {
		r.output = printed{}
	}
}

// currentLine and currentTime are what __line__ and __timestamp__ print.
func (r *Runner) currentLine() string { return text(r.line) }

func (r *Runner) currentTime() time.Time { return time.Unix(0, r.timestamp).UTC() }

// printed is what a template has printed so far. It returns an error for more than the limit.
type printed struct{ bytes.Buffer }

func (b *printed) Write(p []byte) (int, error) {
	if b.Len()+len(p) > maxOutput {
		return 0, ErrOutput
	}
	return b.Buffer.Write(p)
}
