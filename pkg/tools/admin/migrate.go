package admin

import (
	"context"
	"flag"
	"fmt"
	"log/slog"

	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/memberdir"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/migrate"
)

const migrateHelp = `
Reads the chunks indexed under -config.file, and indexes them under -to.config.file: in another bucket, under
another schema, or in tables of the other index store. The objects are copied if the other configuration looks for them
elsewhere. Those that are there already are compared, and replaced only if they are damaged, so an interrupted run can
be repeated. The old bucket is never changed. Rule files and unindexed chunks are not copied.

Delete requests, the retention settings in effect, saved queries, the rule groups created through the API and the
state of alerts are copied too. A repeated run copies only what has changed in them since the last run, removals
included. If both sides have changed the same one, the new store keeps its version. From a restored snapshot, they are
only copied into a store that has no delete requests, rules or saved queries, and none of the snapshot's chunks. The
output lists what was skipped, and -take-state copies it.

A first run copies all lines, even if a delete request of the new store matches them. If a later run finds lines that
only the new store has deleted, it stops before it writes: choose -copy-deleted or -skip-deleted. Lines are skipped
without a flag only if both stores have the request, or if the source is the store's own snapshot. Later runs also
remove the lines that an earlier run has copied and that the old store has deleted since, but never lines that only the
new store had. The output counts all these lines. If the command cannot tell, it stops and says which flags to use.
A request that is still pending is processed by the new store, on all of its matching lines.

Without -write it is a dry run, which prints the plan for each day. -verify then compares chunks and entries of each day
and tenant by reading everything back through both indexes; with -verify and without -write it compares the existing
data. A day whose lines are equal passes, even if a compactor has merged its chunks on one side.

-verify also lists the chunks in each object store that -config.file names, except an unused one that is the
destination's. Each chunk must be copied or marked for deletion, or have only lines that are copied, deleted or expired.
If a store on this machine holds the lock in ingester.wal.dir and writes the old index, the run is a trial, and chunks
younger than 30 minutes are too new to judge. Only this machine's write-ahead log is checked.

The exit code is 3 in these cases:

  - A chunk cannot be read.
  - The -verify step finds a difference, a chunk that is left behind, or no chunks in the old store.
  - The -verify step cannot examine an object store that the file names or the bucket records.
  - The -verify step finds unflushed lines in a stopped store's write-ahead log, or a period's directory is empty.
  - A pending delete request that exists only in the new store would delete copied lines.
  - A snapshot's lines are copied without the pending delete request that hides them, and nothing shows that the
    request was cancelled.

  logstore migrate -config.file=old.yaml -to.config.file=new.yaml -from 2026-01-01 -to 2026-01-31 -write -verify

To reindex days in the same bucket, give the new file a period for them with another index store or index prefix.`

// migrateCommand has the flags of the command `migrate`.
type migrateCommand struct {
	target
	toFile                   string
	cfg                      migrate.Config
	copyDeleted, skipDeleted bool
}

// Migrate returns the command `migrate`.
func Migrate() *cli.Command { return MigrateWith(nil) }

// MigrateWith is Migrate with another way to open the object stores of the configuration files, such as in memory.
func MigrateWith(opener bucketset.Opener) *cli.Command {
	c := &migrateCommand{target: target{opener: opener}}
	return &cli.Command{
		Name:    "migrate",
		Summary: "copy logs to another bucket, or index them under another schema",
		Help:    migrateHelp,
		Flags:   c.register,
		Run:     c.run,
	}
}

func (c *migrateCommand) register(set *flag.FlagSet) {
	c.flags(set)
	c.dayFlags(set)
	set.StringVar(&c.toFile, "to.config.file", "", "configuration `file` of the destination")
	set.BoolVar(&c.cfg.Write, "write", false, "copy the chunks and upload the index; without this flag, do a dry run")
	set.BoolVar(&c.cfg.Verify, "verify", false,
		"afterwards, compare each day in both stores, and account for every chunk of the old one")
	set.BoolVar(&c.cfg.KeepMatching, "keep-matching", false,
		"keep the destination's lines that match a processed delete request of the source, if it is unclear whether "+
			"an earlier run copied them")
	set.BoolVar(&c.copyDeleted, "copy-deleted", false,
		"copy lines even if they match a processed delete request in the destination")
	set.BoolVar(&c.skipDeleted, "skip-deleted", false,
		"skip lines that match a processed delete request in the destination")
	set.BoolVar(&c.cfg.TakeState, "take-state", false,
		"copy a restored snapshot's delete requests, rules and saved queries even into a store that is in use, and "+
			"overwrite those that changed on both sides")
}

func (c *migrateCommand) run(ctx context.Context, o *cli.IO, _ []string) error {
	switch {
	case c.toFile == "":
		return cli.Usagef("-to.config.file is missing")
	case c.copyDeleted && c.skipDeleted:
		return cli.Usagef("-copy-deleted and -skip-deleted cannot be used together")
	case c.copyDeleted:
		c.cfg.Deleted = migrate.CopyDeleted
	case c.skipDeleted:
		c.cfg.Deleted = migrate.SkipDeleted
	}
	from, err := c.open(o)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := (&target{file: c.toFile, expandEnv: c.expandEnv, opener: c.opener}).open(o)
	if err != nil {
		return err
	}
	defer to.Close()
	to.buckets.OnlyExisting = !c.cfg.Write
	c.cfg.Days, c.cfg.Parallel, c.cfg.DeleteDelay = from.days, c.parallel, to.cfg.Compactor.RetentionDeleteDelay
	var status memberdir.Status
	if c.cfg.Verify {
		// The log is read first, so that a line that is flushed meanwhile is in the later listing of the chunks.
		status = from.status(ctx, true)
	}

	deps := migrate.Deps{Reporter: reporter{o}}
	if deps.From, err = from.store(); err != nil {
		return err
	}
	if deps.To, err = to.store(); err != nil {
		return err
	}
	if c.cfg.Write {
		spareUnflushed(ctx, from, to, deps.To.Requests)
	}
	var unopened []fsck.Examined
	if c.cfg.Verify {
		c.cfg.SourceRunsSince = status.RunsSince
		deps.Others, unopened = from.otherStores(to)
	}
	result, err := migrate.Run(ctx, c.cfg, deps)
	if err != nil {
		return advise(err)
	}
	if result.PendingRequests > 0 {
		o.Notef("%s still pending, to be processed under the new configuration. Do not start the store with the old "+
			"configuration again; if you do, repeat the migration",
			plural(int64(result.PendingRequests), "delete request"))
	}
	if c.cfg.Write && result.Plan.Matching.Lines > 0 {
		o.Notef("if the new store has processed a matching delete request recently, it may hide the copied lines for " +
			"some minutes, even after a restart: query them there before you remove the old store")
	}
	noteRuleFiles(ctx, o, from, to)
	out := migrated(result, c.cfg)
	out.WAL, out.firstKeptDay = status.Unflushed, from.firstKeptDay()
	if c.cfg.Verify {
		if out.Unexamined, err = from.unexamined(ctx, deps, to, append(result.Examined, unopened...)); err != nil {
			return fmt.Errorf("cannot verify: %w", err)
		}
		// A log in use is that of a trial or of the new store. A trial of earlier days needs no lines of Loki's log.
		reachesLoki := schema.Day(status.LokiWrote.Add(-from.cfg.Ingester.MaxChunkAge).UnixMilli()) <= from.days.Through
		out.lacksWAL = status.MayStrandLines() && reachesLoki
		hasAllLines := !out.lacksWAL && (status.Unflushed == "" || !out.Trial)
		out.Verified = result.EmptyIndex == "" && len(out.LeftBehind)+len(out.Unexamined) == 0 && hasAllLines
	}
	for _, left := range result.Leftovers {
		o.Notef("%s", left)
	}
	err = out.write(o, c.json)
	if result.EmptyIndex == "" {
		return err
	}
	// A run without -verify may be meant to move only the state.
	o.Notef("found no chunk in the index in %s: check the storage and schema_config of -config.file, and -from and -to",
		result.EmptyIndex)
	if c.cfg.Verify {
		return cli.Findings(err, 1, "the old store has no chunk to verify")
	}
	return err
}

// spareUnflushed keeps the delete requests that a migration brings away from the unflushed lines of a single store. If
// the source's own store moves, its requests are meant for those lines. A member's note stays as it is, since the
// cluster may process a pending one of these requests without that member.
func spareUnflushed(ctx context.Context, from, to *opened, requests *deletes.Store) {
	if to.cfg.Ingester.Lifecycler.Ring.KVStore.Store == config.RingMemberlist {
		return
	}
	dir := to.memberDir()
	status := dir.Status(ctx, memberdir.Question{Bucket: to.Bucket})
	isRunning := !status.RunsSince.IsZero()
	if dir.IsSignedFor(from.IndexPlaces()) || !status.IsStopped() && !isRunning {
		return
	}
	if requests.Refresh(ctx) == nil { // The migration reports what it cannot read.
		note := memberdir.NoteConfig{Requests: requests, Logger: slog.New(slog.DiscardHandler)}
		dir.OpenDeletesNote(note).BeforeMigration(isRunning)
	}
}
