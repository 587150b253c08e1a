package pipeline

import (
	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
)

// unwrap turns a label into the value of a sample.
type unwrap struct {
	label   string
	convert func(string) (float64, error)
	filters []condition
	// conversion is the function around the label, if there is one.
	conversion string
	// timestamp is set if an entry without the label has its time as its value.
	timestamp bool
}

func newUnwrap(u *syntax.Unwrap) (*unwrap, error) {
	out := &unwrap{label: u.Label, conversion: u.Conversion, convert: conversions[u.Conversion]}
	out.timestamp = u.IsTimestamp()
	for _, f := range u.Filters {
		c, err := newCondition(f)
		if err != nil {
			return nil, err
		}
		out.filters = append(out.filters, c)
	}
	return out, nil
}

// bind returns the function that reads the value of the current line. It returns false for a line without a value,
// and for one that a filter drops.
func (u *unwrap) bind(s *Stream) func() (float64, bool) {
	sl := s.pin(u.label)
	var filters []func() bool
	for _, f := range u.filters {
		filters = append(filters, f(s))
	}
	return func() (float64, bool) {
		text, _ := s.get(sl)
		var v float64
		var err error
		switch {
		case text != "":
			v, err = u.convert(text)
		case u.timestamp:
			v = Seconds(s.ts)
		default:
			return 0, false
		}
		if err != nil {
			s.setError(errSample, truncate.Short(err.Error()))
			v = 0
		}
		for _, holds := range filters {
			if !holds() {
				return 0, false
			}
		}
		return v, true
	}
}
