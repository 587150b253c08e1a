package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/engine"
	"logstore/pkg/querier"
)

// watchedWriter calls a function in place of each write.
type watchedWriter struct {
	http.ResponseWriter
	write func()
}

func (w watchedWriter) Write(p []byte) (int, error) {
	w.write()
	return len(p), nil
}

// During each write another query takes the only slot, and keeps it for a while.
func TestEncodingNeedsASlotAndWritingDoesNot(t *testing.T) {
	const lines, otherTurn = 20, 20 * time.Millisecond
	stream, page := engine.LogStream{}, &querier.ExportPage{}
	entry := engine.LogEntry{Line: strings.Repeat("x", flushAt)}
	for range lines {
		stream.Entries = append(stream.Entries, entry)
		page.Entries = append(page.Entries, querier.ExportEntry{LogEntry: &entry})
	}
	for name, encode := range map[string]func(*API, http.ResponseWriter, *http.Request){
		"answer": func(a *API, w http.ResponseWriter, r *http.Request) {
			_ = writeResult(a.slotOf(r), w, engine.Result{Value: engine.Streams{stream}}, nil, false, nil)
		},
		"export": func(a *API, w http.ResponseWriter, r *http.Request) {
			x := a.newExportWriter(w, r, &engine.LogRequest{}, exportOptions{text: true})
			_ = x.page(a.deps.Pool.Enter(r.Context()), page)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool, inTurn := cpupool.New(1), 0
			w := watchedWriter{httptest.NewRecorder(), func() {
				other, began := cpupool.NewSlot(pool.Enter(t.Context())), time.Now()
				require.NoError(t, other.Acquire())
				if time.Since(began) == 0 {
					inTurn++
				}
				time.AfterFunc(otherTurn, other.Release)
			}}
			encode(&API{deps: Deps{Pool: pool}}, w, httptest.NewRequest(http.MethodGet, "/", nil))
			require.GreaterOrEqual(t, inTurn, lines-2, name)
		})
	}
}
