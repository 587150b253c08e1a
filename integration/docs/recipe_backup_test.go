package docs

import (
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

const shopSelector = `{app="shop"}`

// snapshot takes a snapshot of the running store, as the page's first block does.
func (r *recipe) snapshot() {
	r.Helper()
	r.run(withoutPackages.Replace(codeBlocks(r.T, backupPage, snapshotRecipe)[0]))
}

func takeSnapshot(r *recipe) {
	r.store.Start()
	r.push("app=shop", time.Minute, "only in memory")
	require.Contains(r, r.run(r.next()), "is complete: 1 chunk")
	require.Contains(r, r.run(r.next()), "verified")
}

// backUpNightly writes the units, and runs the command of the service.
func backUpNightly(r *recipe) {
	r.store.Start()
	r.push("app=shop", time.Minute, "order paid")
	r.snapshot()
	r.run("systemctl() { :; }\n" + r.next("/etc/systemd/system/", ""))
	require.Contains(r, r.run("cat logstore-backup.timer"), "OnCalendar=")

	r.push("app=shop", time.Second, "order sent")
	command := regexp.MustCompile(`ExecStart=/usr/bin/(.*)`).FindStringSubmatch(r.run("cat logstore-backup.service"))
	require.NotNil(r, command)
	require.Regexp(r, `is complete: 2 chunks.*\n1 chunk copied`, r.run(command[1]))
}

func backUpToBucket(r *recipe) {
	s3 := testservers.StartVersityGW(r.T, "my-backups")
	r.store.Env = append(r.store.Env, "BACKUP_ACCESS_KEY="+s3.AccessKeyID, "BACKUP_SECRET_KEY="+s3.SecretAccessKey)
	r.write("backup.yaml", r.next("aws:\n", "aws:\n    endpoint: http://"+s3.Address+"\n    s3forcepathstyle: true\n"))
	r.store.Start()
	r.push("app=shop", time.Minute, "order paid")
	r.run(r.next())
	r.stop()

	r.run("rm -r data")
	restore := withoutPackages.Replace(codeBlocks(r.T, backupPage, restoreRecipe)[0])
	r.run(harness.Expand(restore, "backups", "-from.config.file=backup.yaml"))
	r.store.Start()
	require.Equal(r, "order paid", r.lines(shopSelector))
}

// restoreStore also cancels a pending request, as the page's section on delete requests says.
func restoreStore(r *recipe) {
	r.configure("compactor: {retention_enabled: true}")
	r.store.Start()
	r.push("app=shop", 2*time.Minute, "wanted")
	r.push("app=shop", time.Minute, "order paid")
	r.run(codeBlocks(r.T, alertsPage, errorsRecipe)[0])
	id := r.run(`logstore delete create -since=1h '{app="shop"} |= "wanted"' 2>/dev/null`)
	r.snapshot()
	r.stop()

	r.run("rm -r data")
	require.Regexp(r, `(?s)are pending.*wanted.*no problem found`, r.run(r.next()))
	r.configure("limits_config: {deletion_mode: filter-only}\nruler: {poll_interval: 1s}")
	r.store.Args = append(r.store.Args, hastyCompactor...)
	r.store.Start()
	require.Equal(r, "order paid", r.lines(shopSelector))
	require.Contains(r, r.run("logstore rules list"), "errors")
	r.run("logstore delete cancel -force " + id)
	r.waitForLines(shopSelector, "wanted,order paid")
	r.snapshot()
	restoreLostBucket(r)
}

// restoreLostBucket empties the storage of a store that has a line only in its write-ahead log.
func restoreLostBucket(r *recipe) {
	r.push("app=shop", time.Second, "unflushed")
	// The store goes on writing, so rm could find a new file in a directory that it has just emptied.
	r.run("mkdir lost-chunks lost-rules; mv data/chunks/* lost-chunks; mv data/rules/* lost-rules")
	reportsLoss := func() bool { return strings.Contains(r.run("logstore rules list || :"), "has lost rules") }
	harness.Eventually(r.T, patience, "the loss of the rules is reported", reportsLoss)

	r.write("spare.yaml", withoutPackages.Replace(codeBlocks(r.T, backupPage, "Restore some days")[0]))
	r.run(r.next())
	harness.Eventually(r.T, patience, "queries no longer warn", func() bool {
		return !strings.Contains(strings.ToLower(r.run("logstore query -since=29d '"+shopSelector+"' || :")), "warning")
	})
	r.waitForLines(shopSelector, "wanted,order paid,unflushed")
	harness.Eventually(r.T, patience, "the rules are back", func() bool { return !reportsLoss() })
	r.run("mv backups backups.old")
	r.snapshot()

	// All of it is in the storage again, and not only in the process.
	r.stop()
	r.store.Start()
	require.Equal(r, "wanted,order paid,unflushed", r.lines(shopSelector))
	require.Contains(r, r.run("logstore rules list"), "errors")
}

// restoreDays checks that the running store gets the lost lines, but not a request or a rule that it has dropped.
func restoreDays(r *recipe) {
	r.configure("compactor: {retention_enabled: true}\nstorage_config: {boltdb_shipper: {resync_interval: 100ms}}")
	r.write("rule.yaml", `groups: [{name: g, rules: [{alert: Dropped, expr: "vector(1)"}]}]`)
	r.store.Start()
	lost := time.Now().Add(-5 * day).UTC().Format(time.DateOnly)
	r.push("app=shop", 9*day, "other day")
	r.write("lost.log", lost+"T12:00:00Z lost\n")
	r.run("logstore push -label app=shop lost.log; logstore rules set shop rule.yaml")
	id := r.run(`logstore delete create -since=7d '{app="shop"} |= "lost"' 2>/dev/null`)
	r.snapshot()
	r.run("logstore rules delete shop g && logstore delete cancel " + id)
	r.stop()

	// The bucket loses its lines, and the store starts without local copies of them.
	r.run("mv data/chunks . && rm -r data chunks/fake chunks/index/index_* && mkdir data && mv chunks data")
	r.store.Start()
	r.push("app=shop", time.Minute, "new")
	r.write("spare.yaml", r.next())
	r.run(r.next("FIRST_DAY", lost, "LAST_DAY", lost))
	r.waitForLines(shopSelector, "lost,new")
	require.NotContains(r, r.run("logstore delete list"), "lost")
	require.Contains(r, r.run("! logstore rules list"), "no rule groups found")
}

// manifests returns the files in the ConfigMaps of a manifest, and the arguments of its CronJobs.
func manifests(t *testing.T, name string) (files map[string]string, jobs [][]string) {
	files = map[string]string{}
	for decoder := yaml.NewDecoder(strings.NewReader(checkoutFile(t, name))); ; {
		var job struct {
			Spec struct {
				Template struct {
					Spec struct{ Containers []struct{ Args []string } }
				}
			}
		}
		var object struct {
			Data map[string]string
			Spec map[string]yaml.Node
		}
		object.Data = files
		err := decoder.Decode(&object)
		if errors.Is(err, io.EOF) {
			return files, jobs
		}
		require.NoError(t, err)
		if template, ok := object.Spec["jobTemplate"]; ok {
			require.NoError(t, template.Decode(&job))
			jobs = append(jobs, job.Spec.Template.Spec.Containers[0].Args)
		}
	}
}

// TestBackupCronJobs runs the commands of the CronJobs with the configuration of the plain manifests.
func TestBackupCronJobs(t *testing.T) {
	t.Parallel()
	if !harness.OnLoopbackAlone(t) {
		return
	}
	files, jobs := manifests(t, "deploy/backup-cronjob.yaml")
	require.Len(t, jobs, 2)
	store, _ := manifests(t, "deploy/kubernetes/config.yaml")
	r := newRecipe(t, backupPage, "A nightly job on Kubernetes")
	for prefix, bucket := range map[string]string{"S3": "logs", "BACKUP": "my-backups"} {
		s3 := testservers.StartVersityGW(t, bucket, "new")
		r.store.Env = append(r.store.Env, prefix+"_ENDPOINT=http://"+s3.Address, prefix+"_BUCKET="+bucket,
			prefix+"_ACCESS_KEY="+s3.AccessKeyID, prefix+"_SECRET_KEY="+s3.SecretAccessKey)
	}
	r.write("backup.yaml", files["backup.yaml"])
	r.config = harness.Expand(store["loki.yaml"], "/data", "data", "shutdown_delay: 5s", "")
	r.merge("memberlist: {join_members: [], advertise_addr: 127.0.0.1}\ncommon: {instance_addr: 127.0.0.1}")
	r.merge("ingester: {lifecycler: {min_ready_duration: 0s}}")
	r.store.Args = append(r.store.Args, "-config.expand-env")
	inPod := strings.NewReplacer(
		"/etc/logstore/loki", "logstore", "/etc/logstore-backup/", "", "//logstore:", "//localhost:",
	)

	r.store.Start()
	r.push("app=shop", time.Minute, "order paid")
	nightly := "logstore " + inPod.Replace(strings.Join(jobs[0], " "))
	r.run("! " + nightly)
	r.run(harness.Expand(nightly, " -existing", ""))
	r.run(nightly)
	r.stop()

	r.run("rm -r data")
	r.store.Env = append(r.store.Env, "S3_BUCKET=new")
	r.run("logstore " + inPod.Replace(strings.Join(jobs[1], " ")))
	r.store.Start()
	require.Equal(t, "order paid", r.lines(shopSelector))
}
