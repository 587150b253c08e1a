package distributor

import (
	"regexp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/ingestrules"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// bindRules selects the ingest rules of a stream, by its labels as they were sent. If the rules mask attributes among
// these labels, it returns the labels to store.
func (c *validator) bindRules(s *wire.PushStream, info *streamInfo) (masked []labels.Label) {
	if c.rules == nil {
		return nil
	}
	sent, hash := info.labels, info.hash
	if s.Attributes != nil && info.reason != "" {
		// The info of an invalid stream has no labels. But its refusal quotes them, and a mask may make them valid.
		set := discoverServiceName(slices.Clone(s.Attributes.Labels), c.limits.DiscoverServiceName)
		for i, l := range set {
			set[i].Name = truncate.Prefix(l.Name, model.MaxLabelText)
			set[i].Value = truncate.Prefix(l.Value, model.MaxLabelText)
		}
		sent = labels.New(set...)
		hash = labels.StableHash(sent)
	}
	c.streamRules.Bind(c.rules, c.tenant, sent, hash, &c.completer)
	if s.Attributes == nil {
		return nil
	}
	return c.streamRules.MaskLabels(s.Attributes)
}

// completer is the ingestrules.Completer for the stream that a validator is validating.
type completer struct {
	validator *validator
	info      *streamInfo
}

// Complete implements ingestrules.Completer. It cleans a copy, since the limits apply to the metadata as it was pushed.
func (p *completer) Complete(e *wire.PushEntry) []model.Pair {
	c, entry := p.validator, *e
	if len(e.Metadata) > 0 {
		from := len(c.meta)
		c.meta = append(c.meta, e.Metadata...)
		entry.Metadata = c.cleaner.Clean(c.meta[from:len(c.meta):len(c.meta)])
	}
	c.discover(p.info, &entry)
	return entry.Metadata
}

// excerpt matches the parts of a body that the errors of package wire quote.
var excerpt = regexp.MustCompile(`(near|found|:) "(?:[^"\\]|\\.)*"`)

// withoutExcerpts masks what the error for an unreadable push quotes of the body. The rules cannot judge an excerpt: it
// may begin or end in the middle of a secret.
func withoutExcerpts(text string) string {
	return excerpt.ReplaceAllString(text, `$1 "`+ingestrules.Masked+`"`)
}
