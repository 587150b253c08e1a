package cluster

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// filesOnDisksWith returns the files of the running members that contain a text, one on each line. It also reads the
// files that have no name any more, which the caches of skip indexes and columns are.
func filesOnDisksWith(c *harness.Cluster, text string) string {
	var found []string
	look := func(path, name string) {
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
			found = append(found, name)
		}
	}
	for _, p := range c.Members {
		if !p.Running() {
			continue
		}
		_ = filepath.WalkDir(p.Dir, func(path string, _ fs.DirEntry, _ error) error {
			look(path, path)
			return nil
		})
		links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.PID()))
		for _, link := range links {
			if to, _ := os.Readlink(link); strings.HasPrefix(to, p.Dir) && strings.HasSuffix(to, "(deleted)") {
				look(link, to)
			}
		}
	}
	return strings.Join(found, "\n")
}

// TestDeletedLinesLeaveAllDisks deletes lines that are in the logs, hints, index files and caches of the members, while
// other lines keep arriving. One member is down when the request is made.
func TestDeletedLinesLeaveAllDisks(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, append([]string{
		"-distributor.replication-factor=3",
		"-compactor.retention-enabled=true",
		"-compactor.delete-request-cancel-period=1ms",
		"-querier.cache-results=false",
	}, harness.QuickCompaction...)...)
	first, begin := c.Members[0], time.Now().Add(-time.Hour)
	const secret = "Zq7Kx41Wm9"
	pushed := int64(0)
	push := func(stream, user string) {
		s := wire.PushStream{Labels: stream}
		for range 200 {
			pushed++
			line := fmt.Sprintf(`{"user":"%s%d","n":"%x"}`, user, pushed%2, pushed*0x1e3779b97f4a7c15)
			s.Entries = append(s.Entries, wire.PushEntry{Timestamp: begin.UnixNano() + pushed, Line: []byte(line)})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, first.URL, []wire.PushStream{s}))
	}

	push(`{app="shop"}`, secret)
	push(`{app="shop"}`, "kept")
	push(`{app="shop", session="`+secret+`"}`, secret)
	c.FlushWait(t)
	// Skip indexes have the columns of the first parser. Those of the second one are built into the cache of columns.
	count := url.Values{"query": {`sum by (user) (count_over_time({app="shop"} | json [2h]))
		or sum by (who) (count_over_time({app="shop"} | regexp "user...(?P<who>[A-Za-z0-9]+)" [2h]))`}}
	harness.Eventually(t, time.Minute, "caches have the value", func() bool {
		built := 0.0
		for _, p := range c.Members {
			harness.Request(t, p, http.MethodGet, "/loki/api/v1/query?"+count.Encode(), "", http.StatusOK)
			built += p.Metric("logstore_columns_built_total", `result="kept"`)
		}
		return built > 0 && strings.Contains(filesOnDisksWith(c, secret), "records-")
	})

	push(`{app="shop"}`, secret)
	c.Members[2].Kill()
	push(`{app="shop"}`, secret)
	for _, place := range []string{"wal/data/", "wal/owed/"} {
		require.Contains(t, filesOnDisksWith(c, secret), place)
	}

	load := harness.StartLoad("busy", 2, c.URLs()[:2])
	defer load.End()
	// The query stays in the list of requests, so it names only a part of the value.
	request := url.Values{"query": {`{app="shop"} |= "Zq7"`}, "start": {fmt.Sprint(begin.Unix() - 1)}}
	require.Equal(t, http.StatusNoContent, harness.Post(t, first, "/loki/api/v1/delete?"+request.Encode()))
	c.Members[2].Start()
	harness.Eventually(t, 2*time.Minute, "the request is processed", func() bool {
		_, list, _ := first.Get("/loki/api/v1/delete")
		return strings.Contains(list, "processed")
	})
	require.NotContains(t, filesOnDisksWith(c, secret), "wal/")

	defer func() { t.Log("files with the value:", filesOnDisksWith(c, secret)) }()
	harness.Eventually(t, 2*time.Minute, "no disk has the value", func() bool {
		return filesOnDisksWith(c, secret) == ""
	})
	for _, p := range c.Members {
		require.Len(t, harness.QueryAll(t, p.URL, `{app="shop"}`, begin, time.Now()), 200)
	}
}
