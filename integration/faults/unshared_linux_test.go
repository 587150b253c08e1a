package faults

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// A store grows into a cluster, keeps its delete requests in a directory, and then follows the advice that it prints.
func TestDeleteRequestsOnSeparateDisks(t *testing.T) {
	t.Parallel()
	const cure = "Remove compactor.delete_request_store"
	s := newPeriodStores(t)
	// As on separate machines, all members have the same path, and each has another directory there.
	after := layout{first: "one", rules: "one", directory: "/proc/self/cwd/own"}
	before := after
	before.compactor = "delete_request_store: filesystem"
	ports := []int{testservers.FreePort(t), testservers.FreePort(t)}
	var members []*harness.Process
	for i, port := range ports {
		members = append(members, s.newProcess(
			fmt.Sprint("-ingester.lifecycler.ID=m", i),
			fmt.Sprint("-memberlist.bind-port=", port),
			fmt.Sprint("-memberlist.join=127.0.0.1:", ports[0]),
			fmt.Sprint("-memberlist.join=127.0.0.1:", ports[1]),
			"-memberlist.bind-addr=127.0.0.1",
			"-memberlist.advertise-addr=127.0.0.1",
			fmt.Sprint("-memberlist.advertise-port=", port),
			"-ingester.lifecycler.addr=127.0.0.1",
		))
	}
	advises := func(p *harness.Process) bool {
		report := harness.Request(t, p, http.MethodGet, "/logstore/api/v1/storage", "", http.StatusOK)
		return strings.Contains(report, cure)
	}
	s.run(members[0], before)
	s.pushLines(members[0])
	s.create(members[0], "a")
	s.run(members[1], before)
	harness.Eventually(t, time.Minute, "the new member warns, and both advise", func() bool {
		_, warnings := linesAround(t, members[1], harness.RulerTenant, s.at)
		warns := strings.Contains(strings.Join(warnings, ""), "delete requests")
		return warns && advises(members[0]) && advises(members[1])
	})
	_, warnings := linesAround(t, members[1], "other", s.at)
	require.NotContains(t, strings.Join(warnings, ""), "delete requests")
	s.create(members[1], "b")

	for _, p := range members {
		s.run(p, after)
	}
	for _, p := range members {
		harness.Eventually(t, time.Minute, "both requests hide their lines, and nothing warns", func() bool {
			lines, warnings := linesAround(t, p, harness.RulerTenant, s.at)
			return strings.Join(lines, "") == "c" && len(warnings) == 0 && !advises(p)
		})
	}
}
