package upgrade

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestReleasedWrappedLinesHaveTheirFields is the law of carriers on the chunks and skip indexes of 0.17.0. Each search
// runs twice, because the second run takes its columns from the cache.
func TestReleasedWrappedLinesHaveTheirFields(t *testing.T) {
	t.Parallel()
	s := startWrapped(t)
	const count = " | stats count() by (service_name)"
	for schema, first := range wrappedPeriods {
		for search, wantOfBare := range map[string]string{
			"customer:initech" + count:                    "[22]",
			"-customer:acme" + count:                      "[62]",
			"user_id:42" + count:                          "[41]",
			"user_id>100" + count:                         "[66]",
			"status:5xx" + count:                          "[33]",
			"path:/pay" + count:                           "",
			"duration>100ms" + count:                      "",
			"| stats p95(duration) by (service_name)":     "",
			"| stats count() by (service_name, customer)": "[acme 88][globex 40][initech 22]",
			"| stats count() by (service_name, route)":    "",
		} {
			namesPerson := strings.Contains(search, "customer") || strings.Contains(search, "user")
			for range 2 {
				answers := s.rowsByService(`{service_name=~".+"} `+search, first)
				require.NotEmpty(t, answers["json.bare"], search)
				if wantOfBare != "" {
					require.Equal(t, wantOfBare, answers["json.bare"], search)
				}
				for _, service := range wrappedServices() {
					format, carrier, _ := strings.Cut(service, ".")
					// Behind a prefix, a line is plain text. Coloured lines have only two of the fields.
					isPrefixed := carrier == "compose" || carrier == "php-fpm"
					if !isPrefixed && (carrier != "colours" || namesPerson) {
						assert.Equal(t, answers[format+".bare"], answers[service], "%s %s %s", schema, service, search)
					}
				}
			}
		}
	}
}

// rowsByService returns the rows of a table whose first column is the service.
func (s *store) rowsByService(search string, first int64) map[string]string {
	status, body := s.get(caller{}, "/logstore/api/v1/search/table", "q", search, "lookups", "false",
		"start", seconds(first), "end", seconds(first+wrappedEvents))
	require.Equal(s.t, http.StatusOK, status, body)
	var table struct{ Rows [][]any }
	require.NoError(s.t, json.Unmarshal([]byte(body), &table))
	rows := map[string]string{}
	for _, row := range table.Rows {
		rows[fmt.Sprint(row[0])] += fmt.Sprint(row[1:])
	}
	return rows
}
