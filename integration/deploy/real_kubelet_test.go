package deploy

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/analysis/services"
)

// node is a cluster of one machine with a kubelet, in namespaces of its own.
type node struct {
	*testing.T
	dir string
}

func startNode(t *testing.T) node {
	if os.Getenv(deployTest) == "" {
		t.Skip("make deploy-test runs it")
	}
	for _, program := range []string{
		"kubelet", "kube-apiserver", "kubectl", "helm", "etcd", "coredns", "containerd", "runc", "iptables", "busybox",
		"/usr/lib/cni/bridge",
	} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs %s", program)
		}
	}
	if _, err := os.Stat("/sys/fs/cgroup/memory"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and cgroup v1")
	}
	n := node{t, t.TempDir()}
	t.Setenv("CHECKOUT", harness.Root)
	t.Cleanup(func() { _ = exec.Command(filepath.Join(n.dir, "stop")).Run() })
	output(t, "bash", "testdata/node.sh", harness.Binary(t), n.dir)
	return n
}

// run runs a command line on the node, in the checkout.
func (n node) run(line string) string {
	n.Helper()
	return output(n.T, filepath.Join(n.dir, "enter"), "env", "-C", harness.Root, "bash", "-c", line)
}

// ask runs a command of logstore against the installed store. It returns "" while that fails.
func (n node) ask(args ...string) string {
	args = append([]string{harness.Binary(n.T), args[0], "-addr=http://logs-logstore.logs:3100"}, args[1:]...)
	out, _ := exec.Command(filepath.Join(n.dir, "enter"), args...).Output()
	return string(out)
}

func (n node) await(what string, holds func() bool) {
	n.Helper()
	harness.Eventually(n.T, 5*time.Minute, what, func() bool {
		time.Sleep(time.Second)
		return holds()
	})
}

// TestRealKubelet installs the chart as the README does. It runs alone, since it is a whole machine.
func TestRealKubelet(t *testing.T) {
	n := startNode(t)
	install := strings.Split(blockWith(t, "README.md", "helm install"), "\n")[1]
	n.run(strings.NewReplacer("REGISTRY/logstore", "logstore", "TAG", "dev").Replace(install))
	t.Run("deaths are marked", func(t *testing.T) { deathsAreMarked(node{t, n.dir}) })
	t.Run("lines arrive once", func(t *testing.T) { linesArriveOnce(node{t, n.dir}) })
}

func deathsAreMarked(n node) {
	n.run(`kubectl apply -f integration/deploy/testdata/workloads.yaml && kubectl rollout status deployment/web &&
		kubectl rollout restart deployment/web && kubectl rollout status deployment/web`)
	n.await("the old pod is gone", func() bool {
		return strings.Count(n.run("kubectl get pods -l app=web"), "web-") == 1
	})

	want := map[string]string{
		"crash":  "exit code 3",
		"hungry": "OOMKilled",
		"stuck":  "liveness probe",
		"web":    "0 errors",
	}
	var got map[string]string
	defer func() { n.Log("the marks:", got) }()
	n.await("each workload has its mark", func() bool {
		var rows []struct {
			Name   string
			Errors int
			Runs   []*services.Run
		}
		_ = json.Unmarshal([]byte(n.ask("services", "-json", `{namespace="default"}`)), &rows)
		got = map[string]string{}
		for _, row := range rows {
			got[row.Name] = fmt.Sprint(row.Errors, " errors")
			if i := slices.IndexFunc(row.Runs, func(r *services.Run) bool { return r.Kind == services.Died }); i >= 0 {
				got[row.Name] = row.Runs[i].LastDeath.Reason
			}
		}
		return maps.Equal(want, got)
	})
	n.run("kubectl delete -f integration/deploy/testdata/workloads.yaml")
}

// linesArriveOnce writes enough for a rotation while the store is away. The pod is deleted then, and the shipper is
// restarted. A rule outlasts the store's absence, too.
func linesArriveOnce(n node) {
	const before, all = 1000, 60_000
	const rules = "http://logs-logstore.logs:3100/loki/api/v1/rules"
	n.run(`curl -sSf ` + rules + `/shop --data-binary '{name: kept, rules: [{alert: A, expr: "vector(0) > 1"}]}'`)
	n.run(fmt.Sprintf(`kubectl run count-0 --image=busybox:dev --restart=Never --command -- sh -c '
		lines() { seq $1 $2 | sed "s/$/ %s/"; }
		lines 1 %d; until [ -e /tmp/go ]; do sleep 1; done
		lines %d %d; until [ -e /tmp/end ]; do sleep 1; done; echo %d; sleep 9999'`,
		strings.Repeat("x", 200), before, before+1, all-1, all))
	numbers := func() (found []string) {
		for line := range strings.Lines(n.ask("query", "-limit=0", "-output=raw", "-quiet", `{service_name="count"}`)) {
			found = append(found, strings.Fields(line)[0])
		}
		return found
	}
	n.await("the first lines arrive", func() bool { return len(numbers()) == before })

	n.run(`kubectl -n logs scale statefulset/logs-logstore --replicas=0 &&
		kubectl -n logs wait --for=delete pod/logs-logstore-0 --timeout=5m && kubectl exec count-0 -- touch /tmp/go`)
	n.await("the log is rotated", func() bool {
		return strings.Contains(n.run("ls /var/log/pods/*count*/*"), "0.log.")
	})
	n.run("kubectl exec count-0 -- touch /tmp/end")
	n.await("the shipper has opened the new file", func() bool {
		return n.run(`ls -l /proc/[0-9]*/fd 2>/dev/null | grep -c 'count-0/0.log$' || true`) == "2\n" &&
			strings.Contains(n.run("kubectl logs count-0 --tail=1"), fmt.Sprint(all))
	})
	n.run("kubectl delete pod count-0 --grace-period=1")
	n.await("the files are deleted", func() bool { return !strings.Contains(n.run("ls /var/log/pods"), "count-0") })
	n.run(`kubectl -n logs rollout restart daemonset/logs-logstore-shipper &&
		kubectl -n logs rollout status daemonset/logs-logstore-shipper`)
	const copies = "find /var/lib/logstore-shipper/logs/logs -name '*.tmp-unread-*'"
	require.NotEmpty(n, n.run(copies))

	n.run("kubectl -n logs scale statefulset/logs-logstore --replicas=1")
	n.await("all lines arrive, and the copies go", func() bool { return n.run(copies) == "" && len(numbers()) >= all })
	found := numbers()
	require.Len(n, found, all)
	require.Len(n, slices.Compact(slices.Sorted(slices.Values(found))), all)
	require.Contains(n, n.run("curl -sSf "+rules), "kept")
}
