package miner

import (
	"slices"
	"strings"
	"sync"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline/meaning"
)

// Config has the limits of a Miner.
type Config struct {
	// MaxLine is the number of bytes of a line that are mined, and MaxTokens the number of tokens. The rest is a
	// wildcard.
	MaxLine   int
	MaxTokens int
	// MessageKeys are the keys of the message in a line in JSON or logfmt.
	MessageKeys []string
	// MaxAliases is the number of word sequences that a template remembers. Lines with a remembered sequence are found
	// without a search, and always get the same template.
	MaxAliases int
}

// DefaultConfig returns the limits for the lines of one stream.
func DefaultConfig() Config {
	return Config{
		MaxLine:     3000,
		MaxTokens:   128,
		MessageKeys: meaning.PatternKeys(),
		MaxAliases:  8,
	}
}

// Miner finds the templates of lines.
type Miner struct {
	// Config may be changed between two lines.
	Config Config
	// Merged is called, unless it is nil, when the lines of the template from become lines of the template into. The
	// miner has removed from.
	Merged func(into, from *Template)

	// templates are in the order of their creation.
	templates []*Template
	// byWords finds a template by the hash of a line's words.
	byWords map[uint64]*Template
}

// New returns a miner without templates.
func New(cfg Config) *Miner {
	return &Miner{Config: cfg, byWords: map[uint64]*Template{}}
}

// Len returns the number of templates.
func (m *Miner) Len() int { return len(m.templates) }

// Match is the result of mining a line.
type Match struct {
	// Template is nil if the line is blank, or if it needed a new template that was not allowed.
	Template *Template
	// Message is the part of the line that was mined.
	Message string
}

// Place says where the message of a line is.
type Place struct {
	// From and To are the offsets of the message. Seen is the number of bytes of the line that are mined.
	From int
	To   int
	Seen int
	// Field is set if the message is a field of a line in JSON or logfmt. Its key begins at the offset Key.
	Field bool
	Key   int
}

// Locate finds the message of a line, as Add does.
func (m *Miner) Locate(line string) Place {
	seen := truncate.Prefix(line, m.Config.MaxLine)
	f := locate(seen, m.Config.MessageKeys)
	return Place{From: f.from, To: f.to, Seen: len(seen), Field: f.value > 0, Key: f.key}
}

// shapes are the buffers for the tokens of lines. Miners share them, because there may be thousands of miners.
var shapes = sync.Pool{New: func() any { return new(shape) }}

// Add adds a line to its template, which is created if there is none and create is set. The miner does not retain the
// line.
func (m *Miner) Add(line string, create bool) Match {
	if strings.TrimSpace(line) == "" {
		return Match{}
	}
	s := shapes.Get().(*shape)
	defer func() {
		clear(s.tokens)
		shapes.Put(s)
	}()
	f := s.cut(line, &m.Config, false)
	t := m.find(s, f.site)
	switch {
	case t == nil && create:
		t = m.create(s, f.site)
		// A template that has taken the lines of others has several messages.
		if !t.merged && slices.Contains(s.tokens, token{kind: variable}) {
			s.cut(line, &m.Config, true)
			t.literal = cloneTokens(s.tokens)
		}
	case t != nil && t.literal != nil:
		if s.cut(line, &m.Config, true); !slices.Equal(s.tokens, t.literal) {
			t.literal = nil
		}
	}
	return Match{Template: t, Message: line[f.from:f.to]}
}

// find adds a line to an existing template: the one with the same words, or else the one with the most words that
// accepts the line.
func (m *Miner) find(s *shape, site uint64) *Template {
	line := Template{shape: *s}
	if t := m.byWords[s.hash]; t != nil && t.add(&line) {
		if t.site != site {
			t.site = 0
		}
		return t
	}

	var a alignment
	var best *Template
	for _, t := range m.templates {
		better := t.open > 0 && (best == nil || t.width() > best.width())
		if better && sitesAgree(t.site, site) && t.accepts(&t.fit(&line).shape, &a) {
			best = t
		}
	}
	if best == nil || !best.add(&line) {
		return nil
	}
	m.remember(best, s.hash)
	return best
}

// create makes a template of a line, and merges its siblings into it.
func (m *Miner) create(s *shape, site uint64) *Template {
	t := &Template{site: site, skips: make([]uint8, len(s.words)+1)}
	t.setTokens(cloneTokens(s.tokens))
	m.remember(t, s.hash)
	for merged := true; merged; {
		merged = m.merge(t, m.generalize(t))
	}
	if t.open > 0 {
		var a alignment
		m.merge(t, slices.DeleteFunc(slices.Clone(m.templates), func(other *Template) bool {
			return !sitesAgree(t.site, other.site) || !t.accepts(&t.fit(other).shape, &a)
		}))
	}
	m.templates = append(m.templates, t)
	return t
}

// generalize replaces those words or letters of t by wildcards in which other templates differ, if there is enough
// evidence. It returns these templates.
func (m *Miner) generalize(t *Template) []*Template {
	if list, dropped := m.siblings(t); len(list) > 0 {
		t.drop(dropped)
		return list
	}
	list, bounds := m.namesakes(t)
	if len(list) == 0 || !t.dropNames(bounds) {
		return nil
	}
	return list
}

// cloneTokens returns a copy that does not keep the memory of a line alive.
func cloneTokens(tokens []token) []token {
	tokens = slices.Clone(tokens)
	for i := range tokens {
		tokens[i].text = strings.Clone(tokens[i].text)
	}
	return tokens
}

// merge moves the lines of other templates to t, and reports whether it moved any.
func (m *Miner) merge(t *Template, others []*Template) (merged bool) {
	for _, other := range others {
		if !t.absorb(other) {
			continue
		}
		keys := other.keys
		m.remove(other)
		for _, key := range keys {
			m.remember(t, key)
		}
		*other, merged, t.merged = Template{into: t}, true, true
		if m.Merged != nil {
			m.Merged(t, other)
		}
	}
	return merged
}

// remember enters a sequence of words into the index, unless the template has too many entries.
func (m *Miner) remember(t *Template, key uint64) {
	if len(t.keys) < max(1, m.Config.MaxAliases) && m.byWords[key] != t {
		m.byWords[key] = t
		t.keys = append(t.keys, key)
	}
}

// remove removes a template, so that no further line is added to it.
func (m *Miner) remove(t *Template) {
	for _, key := range t.keys {
		if m.byWords[key] == t {
			delete(m.byWords, key)
		}
	}
	t.keys = nil
	if i := slices.Index(m.templates, t); i >= 0 {
		m.templates = slices.Delete(m.templates, i, i+1)
	}
}
