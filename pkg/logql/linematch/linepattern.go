package linematch

import (
	"bytes"
	"fmt"

	"logstore/internal/cpupool"
	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
)

// linePattern is the pattern of |> and !>: literals with wildcards between them. Each wildcard matches at least one
// byte; text may precede a leading literal, but not follow a trailing one.
type linePattern struct {
	parts    []linePart
	wildLast bool
}

type linePart struct {
	literal []byte
	// wild is set if a wildcard precedes the literal.
	wild bool
}

func newLinePattern(expr string) (*linePattern, error) {
	parts, err := syntax.SplitPattern(expr)
	if err != nil {
		return nil, err
	}
	p := &linePattern{}
	wild := false
	for _, part := range parts {
		if !part.Capture {
			p.parts = append(p.parts, linePart{literal: []byte(part.Literal), wild: wild})
			wild = false
			continue
		}
		if part.Name != "_" {
			return nil, fmt.Errorf("named captures are not allowed in pattern filters: <%s>", truncate.Short(part.Name))
		}
		wild = true
	}
	p.wildLast = wild
	return p, nil
}

// match takes the first place of each literal that leaves room for the wildcard before it, but of one that ends the
// line the last.
func (p *linePattern) match(_ *cpupool.Slot, line []byte) bool {
	last := len(p.parts) - 1
	for i := range p.parts {
		part := &p.parts[i]
		from := 0
		if part.wild {
			from = 1
		}
		if len(line) < from {
			return false
		}
		if i == last && !p.wildLast {
			return bytes.HasSuffix(line[from:], part.literal)
		}
		at := bytes.Index(line[from:], part.literal)
		if at < 0 {
			return false
		}
		line = line[from+at+len(part.literal):]
	}
	return (len(line) > 0) == p.wildLast
}
