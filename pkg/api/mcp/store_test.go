package mcp

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// The default time range of a call begins at eight, and ends an hour later.
var eight = time.Date(2026, 3, 14, 8, 0, 0, 0, time.UTC)

const theHour = "2026-03-14T08:00:00Z to 2026-03-14T09:00:00Z, "

type args map[string]any

// store is a Handler over lines in memory.
type store struct {
	testing.TB
	source *enginetest.Queryable
	cfg    Config
	deps   Deps
}

func newStore(t testing.TB) *store {
	s := &store{TB: t, source: enginetest.New(enginetest.Options{BlockEntries: 40, ChunkEntries: 120})}
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	logger, now := slog.New(slog.DiscardHandler), func() time.Time { return eight.Add(time.Hour - time.Second/2) }
	q, err := querier.New(querier.DefaultConfig, querier.Deps{
		Sources:    []logql.Queryable{s.source},
		Limits:     overrides,
		Logger:     logger,
		Registerer: prometheus.NewRegistry(),
		Now:        now,
	})
	require.NoError(t, err)
	s.deps = Deps{
		Querier:  q,
		Detector: detected.Finder{Querier: q},
		Patterns: &patterns.Finder{Config: patterns.DefaultConfig(), Querier: q},
		Logger:   logger,
		Now:      now,
	}
	return s
}

func service(name string, more ...string) labels.Labels {
	return labels.FromStrings(append(more, serviceLabel, name)...)
}

// add stores a line some seconds after eight. metadata has names and values.
func (s *store) add(stream labels.Labels, seconds float64, level, line string, metadata ...string) {
	e := model.Entry{Timestamp: eight.UnixNano() + int64(seconds*1e9), Line: line}
	labels.FromStrings(append(metadata, levelLabel, level)...).Range(func(l labels.Label) {
		e.Metadata = append(e.Metadata, model.Pair{Name: l.Name, Value: l.Value})
	})
	s.source.Add(stream, e)
}

// anybody is a Caller with one tenant.
type anybody struct{}

func (anybody) Tenants(ctx context.Context, _ string, _ model.Interval) (context.Context, error) {
	return tenant.Inject(ctx, "x"), nil
}

func (anybody) Explain(err error) string { return err.Error() }

// request sends a message to a new Handler, as a client that reaches another member each time.
func (s *store) request(method string, params any) []byte {
	s.Helper()
	body, err := json.Marshal(args{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	require.NoError(s, err)
	r := httptest.NewRequestWithContext(s.Context(), http.MethodPost, "/mcp", bytes.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	NewHandler(s.cfg, s.deps).Serve(w, r, anybody{})
	require.Equal(s, http.StatusOK, w.Code, w.Body)
	require.Equal(s, "application/json", w.Header().Get("Content-Type"))
	return w.Body.Bytes()
}

func (s *store) try(tool string, a any) (text string, failed bool) {
	s.Helper()
	var answer struct {
		Result struct {
			Content []struct{ Text string }
			IsError bool
		}
	}
	body := s.request("tools/call", args{"name": tool, "arguments": a})
	require.NoError(s, json.Unmarshal(body, &answer))
	require.Len(s, answer.Result.Content, 1, string(body))
	return answer.Result.Content[0].Text, answer.Result.IsError
}

// call returns the lines of a result.
func (s *store) call(tool string, a args) []string {
	s.Helper()
	text, failed := s.try(tool, a)
	require.False(s, failed, text)
	return strings.Split(text, "\n")
}

func (s *store) refused(tool string, a args) string {
	s.Helper()
	text, failed := s.try(tool, a)
	require.True(s, failed, text)
	return text
}

// queriesOf returns the LogQL of the rows of a result.
func queriesOf(lines []string) (queries []string) {
	for _, line := range lines {
		if query, ok := strings.CutPrefix(line, "  logql: "); ok {
			queries = append(queries, query)
		}
	}
	return queries
}
