package patterns

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/model"
)

// Config configures mining and its limits.
type Config struct {
	// MaxTokens is the maximum number of tokens of a line, words and separators; the rest is a wildcard.
	MaxTokens int
	// MaxLine is the maximum number of bytes of a line that are mined; the rest is a wildcard.
	MaxLine int
	// Messages are the keys of the message in a line in JSON or logfmt. The pattern is that of the message.
	Messages []string
	// Resolution is the step of the counts, and Keep is retain_for (see AtIngest).
	Resolution, Keep time.Duration
	// SamplePeriod is the step of Aggregates, PushPeriod the time between two pushes of them, and PushTimeout the
	// timeout of a push.
	SamplePeriod, PushPeriod, PushTimeout time.Duration
	// AtIngest is set if the configuration asks for mining at ingest. Such a configuration expects the patterns of
	// Keep, whatever max_query_length says.
	AtIngest bool
}

// DefaultConfig returns the default settings.
func DefaultConfig() Config {
	mining := miner.DefaultConfig()
	return Config{
		MaxTokens:    mining.MaxTokens,
		MaxLine:      mining.MaxLine,
		Messages:     mining.MessageKeys,
		Resolution:   10 * time.Second,
		Keep:         time.Hour,
		SamplePeriod: 10 * time.Second,
		PushPeriod:   30 * time.Second,
		PushTimeout:  10 * time.Second,
	}
}

// MessageKeys joins a tenant's lists of keys for Config.Messages.
func MessageKeys(keys, more, without []string) []string {
	all := append(append([]string{}, keys...), more...) // never nil
	return slices.DeleteFunc(all, func(key string) bool { return slices.Contains(without, key) })
}

// Validate returns an error for the first invalid setting.
func (c Config) Validate() error {
	switch {
	case c.MaxTokens < 1 || c.MaxLine < 1:
		return errors.New("patterns: the maximum numbers of tokens and bytes per line must be positive")
	case c.Resolution <= 0 || c.Keep < c.Resolution:
		return errors.New("patterns: the resolution must be positive and at most the retention time")
	case c.SamplePeriod <= 0 || c.PushPeriod <= 0 || c.PushTimeout <= 0:
		return errors.New("patterns: the periods and the timeout of metric_aggregation must be positive")
	}
	return nil
}

// Line is a line to count.
type Line struct {
	Timestamp int64
	Text      []byte
	Level     string
	Metadata  labels.Labels
	// Weight is the number of lines that a sampled line represents; 0 is 1.
	Weight int64
	// exampleRoom has the bytes that examples may still take. It is nil if the line must not become an example.
	exampleRoom *int
}

// Miner counts the lines of one service by template, level and request.
type Miner struct {
	cfg       Config
	templates *miner.Miner
	// series has the counts of each template. Those of the template nil have patterns without a template: requests, and
	// <_> for all other lines.
	series map[*miner.Template]map[variant]*series
	// events has the counts of the entries without a body.
	events map[eventKey]*eventSeries
}

// variant tells the series of one template apart.
type variant struct {
	level string
	request
}

// series counts the lines of one pattern and level.
type series struct {
	template *miner.Template
	variant
	samples []Sample
	// sampled is set if a line represents others, which may have other values.
	sampled bool
	// examples are some of the lines that were offered as such.
	examples []string
	offered  int
}

// NewMiner returns a miner for one service.
func NewMiner(cfg Config) *Miner {
	mining := miner.DefaultConfig()
	mining.MaxLine, mining.MaxTokens, mining.MessageKeys = cfg.MaxLine, cfg.MaxTokens, cfg.Messages
	m := &Miner{cfg: cfg, templates: miner.New(mining), series: map[*miner.Template]map[variant]*series{}}
	m.events = map[eventKey]*eventSeries{}
	m.templates.Merged = m.move
	return m
}

// train counts a line, which it does not retain. It reports false if the line needed a new template, and create is not
// set. Such a line counts for the pattern <_>, as a blank line does that is no event.
func (m *Miner) train(l Line, create bool) (ok bool) {
	line, ok := string(l.Text), true
	weight := max(1, l.Weight)
	counted := Sample{T: floor(l.Timestamp, int64(m.cfg.Resolution)), Count: weight, Bytes: weight * int64(len(line))}
	if strings.TrimSpace(line) == "" && m.trainEvent(l, counted, create) {
		return true
	}
	r, _, withMessage := findRequest(line, m.templates)
	var t *miner.Template
	if withMessage {
		if t = m.templates.Add(line, create).Template; t == nil {
			r, ok = request{before: miner.Wildcard}, strings.TrimSpace(line) == ""
		}
	}
	s := m.seriesOf(t, variant{l.Level, r})
	s.sampled = s.sampled || weight > 1
	s.observe(counted)
	if l.exampleRoom != nil {
		s.keepExample(line, l.exampleRoom)
	}
	return ok
}

// floor returns the greatest multiple of step that is not above t.
func floor(t, step int64) int64 { return model.FloorDiv(t, step) * step }

// seriesOf returns a series of a template, which is new if there was none.
func (m *Miner) seriesOf(t *miner.Template, v variant) *series {
	s := m.series[t][v]
	if s == nil {
		if m.series[t] == nil {
			m.series[t] = map[variant]*series{}
		}
		v.level = strings.Clone(v.level)
		s = &series{template: t, variant: v}
		m.series[t][v] = s
	}
	return s
}

// move moves the counts of a template to the template that it was merged into.
func (m *Miner) move(into, from *miner.Template) {
	for _, old := range m.series[from] {
		s := m.seriesOf(into, old.variant)
		s.samples = addSamples(s.samples, old.samples)
		s.sampled = s.sampled || old.sampled
		s.examples = append(s.examples, old.examples...)
	}
	delete(m.series, from)
}

// observe adds a sample. The search begins at the end, since most lines are new.
func (s *series) observe(counted Sample) {
	i := len(s.samples)
	for i > 0 && s.samples[i-1].T > counted.T {
		i--
	}
	if i > 0 && s.samples[i-1].T == counted.T {
		s.samples[i-1].add(counted)
	} else {
		s.samples = slices.Insert(s.samples, i, counted)
	}
}

// pattern returns the pattern of the series.
func (s *series) pattern() Pattern {
	p := Pattern{Text: s.before, Level: s.level, Path: s.path, route: s.route, Samples: s.samples, examples: s.examples}
	var message string
	if t := s.template; t != nil {
		p.Text, message = s.around(t.String()), t.Message()
		if exact := s.around(t.Exact()); exact != p.Text && !s.sampled {
			p.Exact = exact
		}
	}
	p.Message = cmp.Or(strings.TrimSpace(message+" "+s.method+" "+s.path), p.Text)
	return p
}

// patterns returns the pattern of each series, in no order.
func (m *Miner) patterns() (out []Pattern) {
	for _, variants := range m.series {
		for _, s := range variants {
			out = append(out, s.pattern())
		}
	}
	return append(out, m.eventPatterns()...)
}
