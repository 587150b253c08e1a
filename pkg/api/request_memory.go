package api

import (
	"errors"
	"io"
	"net/http"
	"strings"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

const (
	// freeFormBytes is how much of a form is read without taking memory, so that no ordinary query fails before it can
	// wait in turn.
	freeFormBytes = 256 << 10
	// formCopies is how often a form is in memory while it is decoded.
	formCopies = 3
)

// countedForm takes the memory of a form's body from the request's account as the body arrives.
type countedForm struct {
	io.ReadCloser
	memory *membudget.Account
	free   int
}

// Read implements io.Reader.
func (f *countedForm) Read(p []byte) (int, error) {
	n, err := f.ReadCloser.Read(p)
	free := min(n, f.free)
	f.free -= free
	if refusal := f.memory.Take(formCopies * int64(n-free)); refusal != nil {
		return n, refusal
	}
	return n, err
}

// limitForm bounds the body of a form, and counts its memory.
func (a *API) limitForm(w http.ResponseWriter, r *http.Request) {
	body := http.MaxBytesReader(w, r.Body, a.cfg.MaxForm)
	r.Body = &countedForm{ReadCloser: body, memory: membudget.Of(r.Context()), free: freeFormBytes}
}

// serveWithMatchers calls h when there is memory for the regular expressions that the parser will compile for the
// request's form.
func (a *API) serveWithMatchers(w http.ResponseWriter, r *http.Request, h handlerFunc) error {
	var texts []string
	for _, name := range []string{"query", "match", "match[]", "scope"} {
		texts = append(texts, r.Form[name]...)
	}
	bytes := syntax.MatcherBytes(texts...)
	if bytes == 0 || a.deps.Memory == nil {
		return h(w, r)
	}
	return a.withDeadlines(func(w http.ResponseWriter, r *http.Request) error {
		done, err := a.deps.Querier.TakeMatchers(r.Context(), bytes)
		switch {
		case errors.Is(err, membudget.ErrTooLarge):
			return badRequest("%s: %s", engine.ErrMaxMemory, syntax.HintLargeRegexps)
		case err != nil:
			return err
		case strings.HasSuffix(r.Pattern, "/tail"), r.URL.Path == pathExport:
			done() // Its memory stays counted, but nobody should wait for the end of a tail or an export.
		default:
			defer done()
		}
		return h(w, r)
	})(w, r)
}
