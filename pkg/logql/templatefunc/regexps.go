package templatefunc

import (
	"errors"
	"runtime"
	"strings"
	"sync"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/syntax"
)

// maxRegexps bounds the number of regular expressions in a RegexpCache.
const maxRegexps = 64

// RegexpCache compiles the regular expressions of templates once for all streams of a pipeline. A template may compute
// an expression, so the parser cannot bound it. The cache holds no more than the regular expressions of one query may
// take, and refuses an expression that takes more by itself. The zero value is an empty cache.
type RegexpCache struct {
	mu       sync.RWMutex
	compiled map[string]compiledRegexp
	budget   syntax.Budget
	// taken is the most memory that the expressions have taken so far.
	taken int64
}

type compiledRegexp struct {
	re  *cpupool.Regexp
	err error
}

func (c *RegexpCache) get(cpu *cpupool.Slot, expr string) (*cpupool.Regexp, error) {
	c.mu.RLock()
	found, ok := c.compiled[expr]
	c.mu.RUnlock()
	if !ok {
		found = c.add(cpu, strings.Clone(expr))
	}
	return found.re, found.err
}

func (c *RegexpCache) add(cpu *cpupool.Slot, expr string) compiledRegexp {
	c.mu.Lock()
	defer c.mu.Unlock()
	found, ok := c.compiled[expr]
	if ok {
		return found
	}
	var alone syntax.Budget
	found.err = alone.TakeRegexp(expr)
	full := found.err == nil && errors.Is(c.budget.TakeRegexp(expr), syntax.ErrLargeRegexp)
	if full || c.compiled == nil || len(c.compiled) >= maxRegexps {
		c.compiled, c.budget = map[string]compiledRegexp{}, syntax.Budget{}
		if found.err == nil {
			c.budget = alone
		}
	}
	if needed := c.budget.Cost().Bytes(runtime.GOMAXPROCS(0)); needed > c.taken {
		if err := cpu.TakeForRegexp(needed - c.taken); err != nil {
			return compiledRegexp{err: err}
		}
		c.taken = needed
	}
	if found.err == nil {
		found.re, found.err = cpupool.CompileRegexp(expr)
	}
	c.compiled[expr] = found
	return found
}
