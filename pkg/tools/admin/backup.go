package admin

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/memberdir"
	"logstore/pkg/tools/backup"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

const backupHelp = `
Writes a snapshot of the store to DIRECTORY. To back up to a bucket instead, pass a second configuration file with
-to.config.file. The destination is the object_store of that file's newest period, and is opened with that file's
credentials. The destination must be empty or hold earlier snapshots of this store. Use -existing in a nightly job, so
that it fails if the backup volume is not mounted.

A snapshot contains the lines of all tenants and periods, the delete requests, the retention settings in effect, the
rule groups created through the API, the state of alerts and the saved queries. It does not contain the configuration,
the runtime file, the users file or rule files. Skip indexes are left out, too: the restored store builds them again.

The command only reads the store's bucket. The store may be running or stopped, and may be Loki. With -addr, all members
first flush the lines that they have in memory. That needs the admin scope, and the address of each member in the ring
must be reachable. Without a flush, the output counts the chunks that the index lacks, and so the snapshot, as after a
crash. It reads at most 100 in each object store, and counts the others as not checked.

Snapshots share their chunks, so a run copies only the new ones. A snapshot is valid only once it is complete. The
oldest snapshots are then removed, with the chunks that only they need. Deleted lines stay in the backup until the last
snapshot with them is removed. Only one backup runs to a destination at a time.

If the store has lost any lines of a tenant's day, and no retention or delete request explains it, the last snapshot
with that day is also kept. So is the last one with rules whose bucket was emptied. Each run reports the loss until you
restore what is lost, or pass -accept-loss.

The exit code is 3 if the snapshot is written, but days or rules are lost, a chunk cannot be read, a member could not
be flushed, a stopped store has unflushed or unindexed lines, a period's directory is empty, or old snapshots could not
be removed. -list shows the snapshots. -verify reads all their chunks back, and the next backup replaces the damaged
ones. Neither writes a snapshot or needs the store's configuration.

  logstore backup -config.file=loki.yaml -addr=http://localhost:3100 /var/backups/logstore
  logstore backup -config.file=loki.yaml -to.config.file=backup.yaml -keep=30
  logstore backup -verify /var/backups/logstore`

// backupCommand has the flags of the command `backup`.
type backupCommand struct {
	target
	client       client.Flags
	addr         flag.Value
	toFile       string
	cfg          backup.Config
	list, verify bool
	// isStopped is set if the store is known to have ended with all lines flushed.
	isStopped bool
}

// Backup returns the command `backup`.
func Backup() *cli.Command { return BackupWith(nil) }

// BackupWith is Backup with another way to open the object stores of the configuration files, such as in memory.
func BackupWith(opener bucketset.Opener) *cli.Command {
	c := &backupCommand{target: target{opener: opener}}
	return &cli.Command{
		Name:    "backup",
		Args:    "[DIRECTORY]",
		Summary: "write a snapshot of the store to a directory or to another bucket",
		Help:    backupHelp,
		Flags:   c.register,
		Run:     c.run,
	}
}

func (c *backupCommand) register(set *flag.FlagSet) {
	c.flags(set)
	c.client.Register(set)
	addr := set.Lookup("addr")
	addr.Usage, c.addr = "`URL` of the store; if set, all members are flushed before the backup", addr.Value
	set.StringVar(&c.toFile, "to.config.file", "", "configuration `file` that names a bucket as the destination")
	set.IntVar(&c.cfg.Keep, "keep", 7, "`number` of snapshots to keep")
	set.IntVar(&c.parallel, "parallel", 16, "maximum number of chunks copied in parallel")
	set.BoolVar(&c.cfg.Existing, "existing", false, "fail if the destination has no backup yet")
	set.BoolVar(&c.cfg.AcceptLoss, "accept-loss", false,
		"stop reporting lost days and rules, and let -keep remove the snapshots that still contain them")
	set.BoolVar(&c.list, "list", false, "only list the snapshots")
	set.BoolVar(&c.verify, "verify", false, "only check the snapshots and all their chunks")
}

func (c *backupCommand) run(ctx context.Context, o *cli.IO, args []string) error {
	switch {
	case c.cfg.Keep < 1:
		return cli.Usagef("-keep must be at least 1")
	case c.parallel < 1:
		return cli.Usagef("-parallel must be at least 1")
	case c.list && c.verify:
		return cli.Usagef("-list and -verify cannot be used together")
	}
	place, err := c.backupPlace(o, args, "to.config.file", c.toFile)
	if err != nil {
		return err
	}
	if c.list || c.verify {
		return advise(c.inspect(ctx, o, place))
	}
	from, err := c.open(o)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := place.requireApart(from.cfg); err != nil {
		return err
	}

	var failures []string
	if c.addr.String() != "" {
		// A snapshot without the newest lines is better than none.
		if err := flushMembers(ctx, o, &c.client); err != nil {
			failures = append(failures, err.Error())
		}
		c.cfg.Flushed = len(failures) == 0
	}
	status := from.status(ctx, false)
	c.cfg.StoreRuns = !status.RunsSince.IsZero()
	if !c.cfg.Flushed {
		lokiRuns := time.Since(status.LokiWrote) <= fsck.UploadGrace // It writes a checkpoint every few minutes.
		if status.MayStrandLines() && !lokiRuns {
			failures = append(failures, status.Unflushed)
		}
		mayHavePeers := from.cfg.Ingester.Lifecycler.Ring.KVStore.Store == config.RingMemberlist
		c.isStopped = status.State == memberdir.StoppedClean && !mayHavePeers
	}
	result, err := c.backUp(ctx, o, from, place)
	result.Failures = append(failures, result.Failures...)
	if err == nil {
		// The table manager removes the oldest days first, and logstore ignores its period.
		firstKept := min(from.firstKeptDay(), fsck.Date(result.FirstDay))
		result.Expired, result.LeftBehind = leftBehind(result.LeftBehind).splitAt(firstKept)
		// Without a pending upload, these chunks may be another store's, or those of an accepted loss.
		if status.IsStopped() && from.memberDir().HasPendingIndex() && len(result.LeftBehind) > 0 {
			result.Failures = append(result.Failures, "the snapshot lacks "+leftBehind(result.LeftBehind).String())
		}
		result.isComplete = (c.cfg.Flushed || c.isStopped) && len(result.LeftBehind)+len(result.Unmounted) == 0
		result.LeftOut = c.leftOut(ctx, from, result.LeftBehind)
		return result.write(o, c.json)
	}

	var out text
	result.describeRotation(&out)
	_, _ = fmt.Fprint(o.Stderr, out.String())
	if len(result.Lost) > 0 {
		result.Failures = append(result.Failures, result.adviceOnLoss())
	}
	for _, failure := range result.Failures {
		o.Notef("%s", failure)
	}
	return advise(err)
}

// backUp opens the destination, and writes the snapshot.
func (c *backupCommand) backUp(
	ctx context.Context, o *cli.IO, from *opened, place *backupPlace,
) (result backupResult, err error) {
	if place.isMissing() {
		// A run that is sure to fail creates no directory.
		if c.cfg.Existing {
			return result, fmt.Errorf("%s %w", place.where.Root(), backup.ErrNoBackup)
		}
		tables, err := from.Tables(ctx, fsck.AllDays)
		if err != nil {
			return result, err
		}
		if len(tables) == 0 {
			return result, backup.EmptySource(ctx, from.Bucket)
		}
	}
	if err := keepFilesPrivate(from.cfg); err != nil {
		return result, err
	}
	deps := backup.Deps{Reporter: reporter{o}}
	if deps.From, err = from.store(); err != nil {
		return result, err
	}
	if deps.To, err = place.open(from.Dir, true); err != nil {
		return result, err
	}
	defer deps.To.Close()
	place.noteArchiveClass(o)
	deps.Room = place.roomOnDiskOf(from)
	c.cfg.Parallel, c.cfg.Retention = c.parallel, configuredRetention(from.cfg)
	if result.Unmounted, err = from.unmounted(ctx, deps.From); err != nil {
		return result, err
	}
	r, err := backup.Run(ctx, c.cfg, deps)
	result.Result = *r
	return result, err
}

// configuredRetention returns the retention of a configuration. This machine may lack the runtime file, whose overrides
// may keep more. The result then keeps everything, so that only the store's own record explains an expiry.
func configuredRetention(cfg *config.Config) retention.Policy {
	settings, _ := componentconfig.New(cfg, componentconfig.ThisHost()) // load has checked it.
	overrides, err := cfg.Overrides()
	if err != nil {
		return retention.Policy{}
	}
	return settings.Compactor.Policy(overrides)
}

// leftOut names what an operator has to save in another way.
func (c *backupCommand) leftOut(ctx context.Context, from *opened, unindexed leftBehind) []string {
	left := []string{"the configuration, the runtime file and the users file"}
	if files, err := ruleFiles(ctx, from); err != nil {
		left = append(left, "rule files")
	} else if len(files) > 0 {
		left = append(left, fmt.Sprintf("%s, such as %s", plural(int64(len(files)), "rule file"), files[0]))
	}
	if !c.cfg.Flushed && !c.isStopped {
		left = append(left, "unflushed lines. The newest lines are left for the next backup (-addr flushes all "+
			"members first)")
	}
	switch chunks, tooNew := unindexed.count(); {
	case chunks > tooNew:
		left = append(left, unindexed.String()+". If the store has crashed, start it and back up again. If they "+
			"remain, run logstore check")
	case chunks > 0:
		left = append(left, unindexed.String()+". That is normal while the store runs. If it has crashed, start it "+
			"and back up again")
	}
	return append(left, "skip indexes, which a restored store builds again")
}

// ruleFiles returns the names of the rule files of a store.
func ruleFiles(ctx context.Context, b *opened) ([]string, error) {
	where, _, _ := b.cfg.RulerStore() // The configuration is valid.
	// Opening the store of rules would create a missing directory. The name may be a pattern.
	if found, _ := filepath.Glob(where.Directory); !where.Shared() && len(found) == 0 {
		return nil, nil
	}
	rules, err := b.buckets.RuleStore(!b.cfg.AuthEnabled)
	if err != nil {
		return nil, err
	}
	return rules.Files(ctx), nil
}

// inspect does the work of -list and -verify.
func (c *backupCommand) inspect(ctx context.Context, o *cli.IO, place *backupPlace) error {
	scratch, err := os.MkdirTemp("", "logstore-tool-")
	if err != nil {
		return fmt.Errorf("cannot create a temporary directory: %w", err)
	}
	defer os.RemoveAll(scratch)
	set, err := place.open(scratch, false)
	if err != nil {
		return err
	}
	defer set.Close()
	list := snapshotList{Verified: c.verify}
	if c.verify {
		list.Snapshots, err = set.Verify(ctx, c.parallel, reporter{o})
	} else {
		list.Snapshots, err = set.List(ctx)
	}
	if err != nil {
		return err
	}
	return list.write(o, c.json)
}
