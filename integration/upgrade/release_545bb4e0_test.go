package upgrade

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release545bb4e0 left data with the days, tenants and history of release5ba9b0f4, so it gets those questions, too.
// Both of its stores have a lease, and the home of the delete requests names its origin. These tenants are new:
//
//   - "jobs" has only tiny chunks. Uploads have copied those of a day with v11 and a day with v13, and the compactor
//     those of the last day. To make room, the release has taken the field columns from skip indexes, and from some the
//     Bloom filters, too. Other chunks got no copy. A delete request for some lines of run 1 is pending.
//   - "lost" had lost a copied chunk when a delete request for its only line was carried out.
//   - "arrays" has an attribute with too many values for a column. In one of two services, these values are arrays.
//
// The directory handed is the disk of a member of a third cluster, whose label was changed. Its peer could not flush,
// and handed over when it stopped. The member was killed before its own flush.
var release545bb4e0 = release{
	commit:     "545bb4e0",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   "lines are in another bucket|cannot send alerts|chunk=lost/",
	questions:  questions545bb4e0,
	state:      state545bb4e0,
	last:       last545bb4e0,
}

var (
	jobs   = caller{operator, "jobs"}
	arrays = caller{operator, "arrays"}
)

func questions545bb4e0(s *store) {
	questions5ba9b0f4(s)
	tinyChunks(s)
	s.query("the deleted line of a lost chunk", caller{operator, "lost"}, countOfEachText, `{app="job"}`)
	for _, search := range []string{"tags:gift", "tags:lot-307", "note:gift"} {
		s.query("arrays, "+search, arrays, eachSeries,
			`sum by (service_name) (count_over_time({service_name=~".+"} | __search__=~"? `+search+`" [1d]))`,
			"step", daily)
	}
}

// tinyChunks asks the tenant "jobs" what the parts of a whole skip index would answer. Every third run has logfmt, and
// the others JSON.
func tinyChunks(s *store) {
	for _, stages := range []string{
		``,
		`|= "quota"`,
		`|= "ota exc"`,
		`|~ "(?i)QUOTA|carts"`,
		`!= "done"`,
		`|= "absent"`,
		`| json | __error__="" | status=500`,
		`| json | __error__="" | table="orders" | rows > 250`,
		`| json | __error__="" | id=""`,
		`| logfmt | msg="quota exceeded"`,
		`| __search__=~"? status:5xx table:users"`,
		`|= "aa80a59877a558f412b35aa76abb8d39"`,
		`|= "c74dfa857a44311c21f9ec5e565961d4"`,
		`|= "14f6b7dd4edab46801ef57863d05a912"`,
		`|= "93c08f216d14027b"`,
		`| json | id="c74dfa857a44311c21f9ec5e565961d4"`,
		`| worker="w3"`,
		`| trace_id!=""`,
		`| trace_id="94fb315382587409c4158c55049223fe"`,
		`| __search__=~"? 984b57f79a6366f202d059f8fcc6e9f0"`,
		`| detected_level="error"`,
	} {
		query := strings.TrimSpace(`{app="job"} ` + stages)
		s.query("count of "+query, jobs, samples, `sum(count_over_time(`+query+` [1d]))`, "step", daily)
		status, text := s.get(jobs, exportPath, s.span("query", query, "format", "text")...)
		hash := sha256.Sum256([]byte(text))
		fmt.Fprintf(&s.transcript, "== export of %s: %d %d lines, %x\n",
			query, status, strings.Count(text, "\n"), hash[:16])
	}
	s.query("sums of a field of tiny chunks", jobs, eachSeries,
		`sum by (table) (sum_over_time({app="job"} | json | __error__="" | unwrap rows [1d]))`, "step", daily)
	s.query("counts by metadata of tiny chunks", jobs, eachSeries,
		`sum by (worker) (count_over_time({app="job"} [1d]))`, "step", daily)
	s.ask("values of metadata of tiny chunks", jobs, `.data`, "/loki/api/v1/label/worker/values", s.span()...)
}

func state545bb4e0(s *store) {
	s.ask("marks rule out arrays without reading lines", arrays,
		`[.data.result, .data.stats.summary.totalBytesProcessed]`, "/loki/api/v1/query_range",
		s.span("query", `{service_name=~".+"} | __search__=~"? note:plain"`)...)
	state5ba9b0f4(s)
}

func last545bb4e0(s *store) {
	last5ba9b0f4(s)

	s.stop()
	disk := filepath.Join(s.dir, "handed")
	redirectAbsentServers(s.t, disk)
	s.startIn(disk, withoutFlushes)
	harness.Eventually(s.t, time.Minute, "the member remembers the hand-over", func() bool {
		_, body := s.get(caller{user: prometheus}, "/metrics")
		return strings.Contains(body, `logstore_ring_lines_exposed{cause="handed_over"} 1`)
	})
	s.allLines("acme", "handed")
	s.ask("saved queries of the former label", acme, `.`, "/logstore/api/v1/saved_queries")
	s.Kill()
}

// TestReleasedTrimmedSkipIndexes checks that the tiny chunks of 0.10.0 give the recorded answers whatever becomes of
// their bundles. Without any bundle, the answers come from the lines alone.
func TestReleasedTrimmedSkipIndexes(t *testing.T) {
	t.Parallel()
	check := func(s *store) {
		require.Contains(s.t, s.release.read(s.t, "answers.txt"), s.answers(tinyChunks))
	}
	for name, pattern := range map[string]string{"without copies": "cc01*", "without bundles": "*"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStore(t, &release545bb4e0)
			bundles, err := filepath.Glob(filepath.Join(s.dir, "*/logstore/sidecar-packs/jobs/*", pattern))
			require.NoError(t, err)
			require.NotEmpty(t, bundles)
			for _, path := range bundles {
				require.NoError(t, os.Remove(path))
			}
			s.start()
			check(s)
		})
	}
	t.Run("after a delete request", func(t *testing.T) {
		t.Parallel()
		s := newStore(t, &release545bb4e0)
		s.start("COMPACT=1s", "RESYNC=1s", "CANCEL=1s")
		harness.Eventually(t, 3*time.Minute, "the request is processed", func() bool {
			_, body := s.get(jobs, "/loki/api/v1/delete")
			return strings.Contains(body, `"processed"`)
		})
		check(s)
	})
}
