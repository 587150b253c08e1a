package querier_test

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

func TestPreviewDeleteNamesMetadata(t *testing.T) {
	begin, src := time.Now().Add(-time.Hour).UnixNano(), enginetest.New(enginetest.Options{})
	for i, e := range []struct{ line, name, value string }{
		{"paid by ann@example.org", "sender", "ann@example.org"},
		{"profile updated", "user_email", "ann@example.org"},
		{"mail sent", "to", "bob@example.org,\nann@example.org"},
		{"mail sent", "to", "ann@exampleXorg"},
		{"signed in", "login", "ANN@example.org"},
		{"failed", "detected_level", "error"},
	} {
		entry := model.Entry{Timestamp: begin + int64(i), Line: e.line}
		entry.Metadata = append(entry.Metadata, model.Pair{Name: e.name, Value: e.value})
		src.Add(labels.FromStrings("app", "a"), entry)
	}
	q := newQuerier(t, nil, src)
	preview := func(query string) querier.DraftedLines {
		draft := deletes.Request{Tenant: "acme", Query: query, First: begin, Last: begin + 10}
		found, err := q.PreviewDelete(tenant.Inject(t.Context(), "acme"), draft, query)
		require.NoError(t, err, query)
		return found
	}

	for _, c := range []struct {
		stages, names string
		// lines is what the request selects, and others what the advised one does.
		lines, others int64
	}{
		{`|= "ann@example.org"`, "(to, user_email)", 1, 2},
		{`|= "ann@example.org" != "mail"`, "(user_email)", 1, 1},
		{`|= "nobody" or "bob@"`, "(to)", 0, 1},
		{`|~ "(?i)ann@example\\.org"`, "(login, to, user_email)", 1, 3},
		{`|~ "[A-Z]{3}"`, "(login)", 0, 1},
		{`|= "paid"`, "", 1, 0},
		{`|= "error"`, "", 0, 0},
		{`|= ""`, "", 6, 0},
		{`!= "ann@example.org"`, "", 5, 0},
	} {
		found := preview(`{app="a"} ` + c.stages)
		require.Equal(t, c.lines, found.Lines, c.stages)
		if c.names == "" {
			require.Empty(t, found.Warnings, c.stages)
			continue
		}
		require.Len(t, found.Warnings, 1, c.stages)
		require.Contains(t, found.Warnings[0], c.names)
		_, advised, _ := strings.Cut(found.Warnings[0], "request: ")
		require.Equal(t, c.others, preview(advised).Lines, advised)
	}
}
