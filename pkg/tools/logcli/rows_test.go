package logcli

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func TestRowsTellStreamsApartAndNoteCuts(t *testing.T) {
	record := func(environment string) client.Entry {
		stream := map[string]string{"service_name": "cart", "cloud_region": "eu", "deployment_environment": environment}
		all := map[string]string{"severity_number": "17", "query": strings.Repeat("x", 2*maxAttribute)}
		maps.Copy(all, stream)
		return client.Entry{Line: "failed", Stream: stream, Labels: all}
	}
	var notes strings.Builder
	p := printer{io: &cli.IO{Stderr: &notes}}
	rows := p.asRows([]client.Entry{record("prod"), record("staging")})
	require.Equal(t, map[string]string{"service_name": "cart", "deployment_environment": "prod"}, rows[0].Labels)
	require.Equal(t, 1, strings.Count(notes.String(), "-output=jsonl"))
}
