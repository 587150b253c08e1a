package deletes

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

func TestLogHasNoQuery(t *testing.T) {
	var log strings.Builder
	m := newMember(t, objstoretest.NewMemory())
	m.logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	id := m.add(t, `{app="web"} |= "tulip"`, -time.Hour, -time.Minute)
	require.Contains(t, log.String(), "request="+id)
	require.NotContains(t, log.String(), "tulip")

	// The errors of requests that another version has stored are logged, too.
	for _, query := range []string{`{app="web"} |~ "(tulip"`, `{app="web"} | addr=ip("tulip")`} {
		_, err := NewFilter(Part{Tenant: "acme", ID: "4711", Query: query})
		require.ErrorContains(t, err, "4711")
		require.NotContains(t, err.Error(), "tulip")
	}
}
