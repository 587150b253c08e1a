// Package model is the model test of the whole store. It has only tests, and they need Linux.
//
// A seed draws a configuration and a history. The configuration has one to five members, one to three replicas, zones,
// an index store, caches, columns, retention and small disks. Half of the clusters also have readers, which come, go
// and are killed without counting as a fault, and some have a backend. The history has pushes, queries, flushes and
// delete requests. Some lines have equal timestamps or lie on the edge of a range. Between these requests are faults:
//
//	processes   restarts, kills and freezes, also at a certain write of a flush or of the compactor
//	network     slow links; partitions that drop or refuse, in one direction or in both (link_test.go)
//	bucket      requests that fail, hang or are slow; listings that fail (bucket_test.go)
//	disks       disks that fill or are lost; members that are forgotten and return (loss_test.go)
//	operators   logs that are removed or cut; disks that are restored or cloned; new names; another factor, other
//	            zones or no log; a single store that becomes a member (operator_test.go, dead_names_test.go)
//
// A second client pushes and asks while faults begin and end, and while members flush (race_test.go).
//
// Some histories end with a rolling restart, or with a compactor that is behind (rolling_test.go, bundles_test.go).
//
// In the histories of TestModel/changes an operator also changes the retention or a size bound and changes it back,
// adds a period with another store, or runs the cluster on the wrong bucket for a while (draw_changes_test.go).
//
// In the histories of TestModel/state clients also write and delete rule groups and saved queries, and cancel delete
// requests (draw_state_test.go). An operator adds a period and takes it back, corrects a retention while listings fail,
// or brings a backup into the running cluster with logstore restore and logstore migrate (backup_test.go). The store of
// an earlier period is emptied, or another cluster shares it (old_bucket_test.go). The command logstore backup runs
// beside pushes and the compactor, and a store starts on the restored snapshot. A first run of each command may be
// killed or have a flaky bucket (live_backup_test.go).
//
// In the histories of TestModel/backups the stores suffer between backups (draw_backups_test.go, mishaps_test.go). A
// chunk is damaged in the store, in the backup or in both. Some days lose their index, or their index and their chunks.
// The bucket moves by a plain copy, which gives it new modification times and perhaps a new name. Each time an operator
// restores some days and migrates them into the running cluster. Chunks are also merged, deleted and expired.
//
// In the histories of TestModel/stops the bucket takes no chunks, while one member after the other stops and loses its
// disk. Its links are slow, or its calls are refused. Then a cluster is scaled down, and a member dies. Finally a
// reboot cuts off the stops of all members, in the flush and in the drain of requests (stops_test.go).
//
// In the histories of TestModel/power all members lose their power at once, and with it every byte of their write-ahead
// logs and every change of a bucket in a directory that was not synced (power_test.go, unsynced_test.go).
//
// In the histories of TestModel/erasure ingest rules give lines a label, and with it their retention, by their level.
// Delete requests have searches (erasure_test.go).
//
// In the histories of TestModel/busy the pushes never pause. Each flush, delete request, expiry and restart must end
// within a bound. Then one member after the other loses its replicas, and no operator flushes (busy_test.go).
//
// Every third seed has schema v11 on boltdb-shipper, two replicas and Redis. Blocks mix lines with and without
// metadata, and whole and truncated JSON (shop_test.go). Some pushes are stored as release 0.7.0 stored them, and are
// repeated (levels_test.go). Tenants, streams and diverged replicas get the same lines with other metadata
// (draw_twins_test.go). Some pushes use OTLP (otlp_test.go), and some series have two streams (draw_moved_test.go).
//
// In three of four histories every bbolt index file gets a short form, however small it is.
//
// Half of the queries have a search. A query is asked until the columns that are built on demand have answered it, and
// then the results cache (repeat_test.go). Some queries are repeated under a label policy or for all tenants, or are
// followed by a count of distinct values or by alerts with lines (viewer_test.go, alert_test.go). A third of the
// listings of all lines are exports (export_route_test.go).
//
// All members are real instances of package app. They run in one process on virtual time (testing/synctest), so a
// wait of minutes costs little. Their network, their bucket and their Redis are in memory. Each disk is a tmpfs.
//
// # The model
//
// The model is a list of lines (oracle_test.go). A line is required once its push is acknowledged, and forbidden once
// a delete request selects it. It is optional if its push failed, if it may have expired, or if as many disks were lost
// or members forgotten before its flush as it surely had replicas.
//
// A line may have expired only if the retention or a size bound has selected it for the whole of
// logstore.shorten_retention_after. It is required again if the last process with these settings has ended within
// compactor.retention_delete_delay, or if a backup with its chunk is restored (expiry_test.go).
//
//   - An answer equals that of the reference evaluator over the required lines, or it is marked as incomplete by a
//     warning or a status 5xx. Where lines are optional, it agrees with the lines that the same member lists.
//   - A repeated count of the same lines has the same result, also where the reference evaluator has none.
//   - A volume has the bytes of all required lines, unless an index of tsdb estimates them (volume_test.go).
//   - A line counts once, with any of the levels that were detected for it.
//   - Even an answer with a warning has the flushed lines, as long as the bucket can be read.
//   - No answer has a forbidden line, and no change of settings makes a member forget a delete request.
//   - Each member lists exactly the rule groups, saved queries and delete requests that the clients have made, and not
//     deleted or cancelled (state_test.go).
//   - What happens in the store of an earlier period is no fault. Only the days whose logs are removed there are given
//     up. A restore is over after a pass of the compactor, and no answer from its time may be repeated then.
//   - A backup exits with 3 exactly if a day is lost or a chunk has no intact copy, and names these. It writes its
//     snapshot all the same. The newest snapshots stay, and the last one that has a lost day (judge_backup_test.go).
//   - A restore of some days brings back their lines, and no deleted line, cancelled request or deleted item.
//   - An answer has the lines that went to the wrong bucket, or a warning (stores_test.go).
//   - A stop leaves no line behind while a peer takes lines. A line that a stop has left stays required when its disks
//     are lost, until the store has reported the gap and an operator has accepted it.
//   - An alert has the newest of the lines that the reference evaluator counts for it.
//   - No answer is marked as incomplete without need (promise_test.go). There is no need in a cluster that has been
//     without faults for a while, if the bucket only fails writes, or 30 seconds after spare replicas have died or
//     fallen silent, unless one of them took pushes while it was cut off. Dead names cause no need once all members
//     have flushed between their deaths, and the ring has removed them.
//   - A member refuses no push while its own disk and bucket work, nor while only the bucket fails.
//   - At the end one process on an empty disk finds the same lines and state in the bucket, and the compactor finishes
//     its work. Then no chunk, skip index or index file has a trace of a forbidden line (traces_test.go), and every
//     chunk is indexed or marked for deletion, except for those of interrupted flushes (objects_test.go).
//
// # Shortcuts
//
// The test counts how often each optimization of queries has answered, on schema v11 and on v13, and prints the table
// with -v. If all fixed seeds have run, it fails for a shortcut that was never taken. These join the table by
// themselves: the planner's accesses and reasons, the kinds of blocks that explain=true reports, and the caches of a
// member. Any other optimization declares a counter with package internal/shortcut.
//
// The histories of TestModel/shortcuts have enough regular lines for all of them. Give a new shortcut a query in
// draw_shortcuts_test.go that takes it several times, because the order of goroutines changes the counts.
//
// # Running it
//
//	go test ./integration/model                      the fixed seeds, and the histories in testdata
//	LOGSTORE_SOAK=1h go test -timeout 0 ...          new seeds for an hour
//	LOGSTORE_SEED=7 go test -run TestModel/faults    the history of one seed
//	LOGSTORE_HISTORY=FILE go test ...                a history that a failure has saved; it is JSON and may be edited
//	LOGSTORE_TRACE=1                                 prints operations, logs of the members and writes to the bucket
//	LOGSTORE_SHRINK=5m                               the time for shortening a history; a minute, none for a saved one
//
// # Planted bugs
//
// The patches in testdata/planted each put one bug into the store. The head of a patch names the history that finds the
// bug, and the violation that it reports. "make planted-bugs" builds the test once with all patches, without changing
// the checkout, and switches on one bug at a time. It fails if a bug is not found. Run it after a change of the model.
// For a bug that needs more lines than a history has, the head names a random comparison in another package.
//
// To add a bug, make it in the checkout and run the test until a seed fails. Keep the shortened history and the output
// of "git diff" in testdata/planted. Without the patch the history must pass, which TestKeptHistories checks.
// A patch may change only imports and the bodies of functions. Cut messages out of its context, so that they can be
// reworded. TestEveryPatchApplies in integration/harness/plant fails if a patch no longer applies.
//
// # Limits
//
// A seed fixes the history and the tokens of the ring, but not the order of goroutines. A failure that depends on that
// order needs several runs (-count).
//
// Goroutines cannot be paused. A frozen member sends and receives nothing, and its requests to the bucket take effect
// after the thaw, but its timers fire. A kill takes effect while all goroutines wait, so it tears no write to a file.
// The tests in integration/faults send real signals.
//
// Virtual time stands still while a goroutine waits for a mutex. So a history hangs if the store holds a contended
// mutex while it waits for the network, the bucket or a timer. The test reports that with the stacks of all goroutines.
// Package iolock has the mutex for such work.
//
// A chunk is damaged and a day is lost only while the compactor has no work on the past days, and no delete request
// arrives before the repair.
//
// The test passes over one warning that the store gives without need (isAboutLateRows), and judges that answer as a
// complete one.
package model
