package admin

import (
	"context"
	"flag"
	"fmt"
	"time"

	"logstore/internal/bytesize"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// Check returns the command `check`.
func Check() *cli.Command {
	var t target
	var quick bool
	var grace time.Duration
	return &cli.Command{
		Name: "check", Summary: "check that the index and the chunks are consistent",
		Help: `
Reads every index table and every chunk of the selected days, and reports:

  missing-object  the index references a chunk that is not in the bucket
  not-indexed     a chunk is in the bucket but missing from the index of a day that it covers (not reported if all its
                  entries are in other chunks or were deleted)
  missing-rows    a chunk is indexed, but some of its index rows are missing
  damaged-chunk   a chunk does not match its key or checksums, is archived, or cannot be read from its disk
  damaged-index   an index file cannot be read
  bad-row         a row of an index file cannot be read
  other-bucket    a member wrote lines to another bucket, and was later restarted with this one

To bring missing and damaged chunks back from a backup, run logstore restore for their days into a spare directory, and
then logstore migrate.

The command is read-only. Chunks younger than -grace may lack their index rows: a running store uploads these up to a quarter of
an hour after the chunks.

Retention, delete requests and merges take chunks out of the index first, and remove the objects later. Lists in the
bucket (__logstore__/compactor/marks) say which chunks these are. They are counted, and not reported as problems. Loki keeps such
lists on the disk of its compactor. Chunks that Loki has marked but not yet deleted may be reported as not-indexed.

  logstore check -config.file=loki.yaml -from 2026-01-10 -to 2026-01-12
  logstore check -config.file=loki.yaml -quick -json`,
		Flags: func(set *flag.FlagSet) {
			t.flags(set)
			t.dayFlags(set)
			set.BoolVar(&quick, "quick", false, "compare only chunk names, without reading the chunks")
			set.DurationVar(&grace, "grace", fsck.UploadGrace, "do not report unindexed chunks younger than this `age`")
		},
		Run: func(ctx context.Context, o *cli.IO, _ []string) error {
			b, err := t.open(o)
			if err != nil {
				return err
			}
			defer b.Close()
			b.knowDeletes(ctx, o)
			show, end := progress(o, "checking")
			report, err := fsck.Check(ctx, b.Bucket, fsck.Options{Days: b.days, Quick: quick, Grace: grace, Parallel: t.parallel, Progress: show})
			end()
			if err != nil {
				return err
			}
			if err := b.reportStrays(ctx, report); err != nil {
				return err
			}
			noteDamaged(o, report.DamagedMarks)
			return writeReport(o, report, t.json)
		},
	}
}

func writeReport(o *cli.IO, r *fsck.Report, asJSON bool) error {
	if r.Problems == nil {
		r.Problems = []fsck.Problem{}
	}
	err := o.Result(asJSON, r, func(o *cli.IO) error { return writeReportText(o, r) })
	return cli.Findings(err, r.ProblemsAll, "%s", plural(int64(r.ProblemsAll), "problem"))
}

func writeReportText(o *cli.IO, r *fsck.Report) error {
	var out text
	for _, p := range r.Problems {
		fmt.Fprintln(&out, p)
	}
	if n := r.ProblemsAll - len(r.Problems); n > 0 {
		fmt.Fprintf(&out, "... and %d more\n", n)
	}
	fmt.Fprintf(&out, "%s, %s (%s) naming %s; %s (%s) with %s\n",
		plural(int64(r.Tables), "table"), plural(int64(r.IndexFiles), "file"), bytesize.FormatIEC(r.IndexBytes), plural(r.ChunkRefs, "chunk"),
		plural(int64(r.Chunks), "object"), bytesize.FormatIEC(r.ChunkBytes), o.Count(int(r.Entries), "entry", "entries"))
	out.count(int64(r.Young), "chunk", "not indexed yet, younger than -grace")
	out.count(int64(r.Leaving), "chunk", "about to be removed: taken out of the index by retention, a delete request or a merge")
	out.count(int64(r.Redundant), "chunk", "not indexed, whose entries are all in others or deleted: left by a crash, and harmless")
	if r.Bundles > 0 {
		fmt.Fprintf(&out, "%s with a skip index, in %s (%s)\n", plural(int64(r.Described), "chunk"), plural(int64(r.Bundles), "bundle"), bytesize.FormatIEC(r.BundleBytes))
	}
	out.count(int64(r.Strays), "sidecar", "of an older version: never read, and removed by the compactor")
	out.count(int64(r.Own), "object", "of logstore's own: locks, manifests, delete requests")
	out.count(int64(r.Others), "other object", "no part of the store's data")
	if r.ProblemsAll == 0 {
		out.WriteString("no problem found\n")
	}
	if r.ByKind[fsck.MissingObject]+r.ByKind[fsck.DamagedChunk] > 0 {
		out.WriteString("If you have a backup, logstore restore and logstore migrate bring the chunks back: see \"Restore some days\" in docs/backup.md.\n")
	}
	return out.write(o)
}
