package compactor

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
)

var update = flag.Bool("update", false, "write testdata/write-order.txt again")

// varying matches the parts of keys that have times, hashes, nonces or random numbers.
var varying = regexp.MustCompile(`^(put |delete )(acme/|index/delete_requests/|__logstore__/deletes/\w+/).*` +
	`|[A-Z2-7]{26}|[0-9a-f]{8,}|[0-9]{6,}`)

// TestOrderOfWrites pins the order of the writes with which passes expire, merge, delete, restore and sweep. The
// protection against crashes and frozen leaders rests on that order (doc.go).
func TestOrderOfWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.cfg.MergeAfter = oneDay
		at := daysAgo(5)
		w.put("acme", app("a"), line(at, "secret"), line(at.Add(time.Second), "plain"))
		w.put("acme", app("b"), line(at, "small1"))
		w.put("acme", app("b"), line(at.Add(time.Second), "small2"))
		w.put("acme", app("undone"), line(at, "undone"))
		w.put("acme", app("expired"), line(at, "expired"))
		w.flush()
		w.delete("acme", `{app="a"} |= "secret"`, at, at.Add(time.Minute))
		time.Sleep(testCancelPeriod + time.Second)

		f := newFreezer(w.bucket, func(string) bool { return false })
		w.comp = w.member("leader", f)
		var writes []string
		pass := func(title string) {
			f.requests = nil
			w.run()
			writes = append(writes, "# "+title)
			for _, request := range f.requests {
				if verb, _, _ := strings.Cut(request, " "); verb == "put" || verb == "create" || verb == "delete" {
					writes = append(writes, varying.ReplaceAllString(request, "${1}${2}*"))
				}
			}
		}
		w.retain(0, limits.StreamRetention{Selector: `{app=~"undone|expired"}`, Period: oneDay})
		pass("expiry, merge and delete request")
		time.Sleep(w.cfg.Grace)
		w.retain(0, limits.StreamRetention{Selector: `{app="expired"}`, Period: oneDay})
		pass("undo")
		time.Sleep(w.cfg.Grace)
		pass("superseded files")
		time.Sleep(w.cfg.DeleteDelay)
		pass("sweep")

		const path = "testdata/write-order.txt"
		got := strings.Join(writes, "\n") + "\n"
		if *update {
			require.NoError(t, os.WriteFile(path, []byte(got), 0o666))
		}
		want, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, string(want), got)
	})
}
