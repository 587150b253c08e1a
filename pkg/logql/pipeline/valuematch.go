package pipeline

import (
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
)

const (
	// shortValue is the length up to which a labels.Matcher, which has shortcuts but cannot be interrupted, matches a
	// value whatever the size of its expression.
	shortValue = 256
	// maxValueCost bounds the cost that is reported for each byte of such a value. An expression that is larger is
	// mostly a list of values, which the labels.Matcher looks up at once.
	maxValueCost = 256
)

// valueMatcher reports whether a matcher accepts the value of a label.
type valueMatcher func(cpu *cpupool.Slot, value string) bool

// newValueMatcher returns nil for a nil matcher.
func newValueMatcher(m *labels.Matcher) valueMatcher {
	switch {
	case m == nil:
		return nil
	case m.Type == labels.MatchEqual || m.Type == labels.MatchNotEqual:
		return func(_ *cpupool.Slot, value string) bool { return m.Matches(value) }
	}
	compile := sync.OnceValues(func() (*cpupool.Regexp, error) {
		return cpupool.CompileRegexp("^(?s:" + m.Value + ")$")
	})
	return func(cpu *cpupool.Slot, value string) bool {
		if len(value) > shortValue {
			if re, err := compile(); err == nil && !re.Short(len(value)) {
				return re.Match(cpu, raw(value)) == (m.Type == labels.MatchRegexp)
			}
		}
		return cpu.Work(len(value)*min(len(m.Value), maxValueCost)) && m.Matches(value)
	}
}
