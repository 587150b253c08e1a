package distributor

import (
	"regexp"

	"logstore/pkg/ingestrules"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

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
