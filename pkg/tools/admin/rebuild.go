package admin

import (
	"context"
	"flag"
	"fmt"
	"slices"

	"logstore/internal/bytesize"
	"logstore/pkg/format/schema"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/migrate"
)

// Rebuild returns the command `rebuild-index`.
func Rebuild() *cli.Command {
	var t target
	var write, replace bool
	return &cli.Command{
		Name: "rebuild-index", Summary: "rebuild index tables from the chunks in the bucket",
		Help: `
Reads the chunks of the selected days and uploads index tables for them. Existing tables are kept. Duplicate rows
do no harm, and the next compaction merges them. A chunk that reaches into other days is indexed there, too.

Without -write it is a dry run. With -write it also deletes index files that are damaged, or that reference
missing chunks. With -replace it deletes all old files when the new ones are uploaded. Stop the store first: files
that it uploads meanwhile are not replaced.

Retention, delete requests and merges take chunks out of the index first, and remove the objects later. Lists in the
bucket (__logstore__/compactor/marks) say which chunks these are, whichever member took them out. They are skipped.

Loki keeps such lists on the disk of its compactor, where this command does not see them. So it also reads the delete
requests that were processed. If an unindexed chunk is older than such a request, it is rewritten without
the lines that the request had removed. This needs the compactor block of the store's own configuration. In a copy of a
bucket all objects may look new: create the delete requests again there.

Lines that had expired may come back until retention is next applied, or for good if Loki's table manager had removed
their index: exclude those days with -from.

A chunk that was written under another schema or to another object store than its period names is left out, because the
new index could not lead to it. If its lines are nowhere else, the command names it, keeps all old files, and exits with 3.

  logstore rebuild-index -config.file=loki.yaml -from 2026-01-10 -to 2026-01-10
  logstore rebuild-index -config.file=loki.yaml -from 2026-01-10 -to 2026-01-10 -write`,
		Flags: func(set *flag.FlagSet) {
			t.flags(set)
			t.dayFlags(set)
			set.BoolVar(&write, "write", false, "upload the index tables; without this flag, do a dry run")
			set.BoolVar(&replace, "replace", false,
				"delete the old index files after uploading the new ones; requires -write")
		},
		Run: func(ctx context.Context, o *cli.IO, _ []string) error {
			if replace && !write {
				return cli.Usagef("-replace needs -write")
			}
			b, err := t.open(o)
			if err != nil {
				return err
			}
			defer b.Close()
			r, err := rebuild(ctx, o, b, t.parallel, write, replace)
			if err != nil {
				return err
			}
			return r.write(o, t.json)
		},
	}
}

// rebuilt is the result of rebuild-index and migrate.
type rebuilt struct {
	*fsck.Indexed
	Written bool       `json:"written"`
	Days    []dayCount `json:"days"`
	// Leaving counts the chunks that were skipped because they have deletion marks.
	Leaving int `json:"leaving,omitempty"`
	// Replaced are the files that were deleted.
	Replaced []string `json:"replaced,omitempty"`
	// Misplaced are the keys of the chunks that no query could fetch, and whose lines are nowhere else.
	Misplaced []string `json:"misplaced,omitempty"`
	// Withdrawn counts the chunks of earlier runs that migrate takes out of the destination's index.
	Withdrawn int `json:"withdrawn,omitempty"`
	// DeleteRequests is the number of delete requests that migrate copied.
	DeleteRequests int `json:"delete_requests,omitempty"`
	// State has the number of other objects of state that migrate copied, by their kind.
	State map[string]int `json:"state,omitempty"`
	// Plan has the decisions of migrate.
	Plan *migrate.Plan `json:"plan,omitempty"`
	// The other fields are set by migrate -verify.
	Verified    bool              `json:"verified,omitempty"`
	Differences []fsck.Difference `json:"differences,omitempty"`
	LeftBehind  leftBehind        `json:"left_behind,omitempty"`
	Expired     int               `json:"expired,omitempty"`
	Examined    []fsck.Examined   `json:"examined,omitempty"`
	Unexamined  []string          `json:"unexamined,omitempty"`
	// Trial is set if the source is running. WAL describes its write-ahead log, if that may have unflushed lines.
	Trial bool   `json:"trial,omitempty"`
	WAL   string `json:"unflushed_wal,omitempty"`

	// firstKeptDay is the result of opened.firstKeptDay for the source.
	firstKeptDay string
	// lacksWAL is set if the lines of WAL fail the verification.
	lacksWAL bool
}

// dayCount has the numbers of indexed chunks and entries of a tenant's day.
type dayCount struct {
	Day    string `json:"day"`
	Tenant string `json:"tenant"`
	fsck.Count
}

func rebuild(ctx context.Context, o *cli.IO, b *opened, parallel int, write, replace bool) (*rebuilt, error) {
	old, err := b.Tables(ctx, b.days)
	if err != nil {
		return nil, err
	}
	show, end := progress(o, "indexing")
	defer end()
	listing, err := b.List(ctx, b.days, func(int64) {})
	if err != nil {
		return nil, err
	}
	// A query derives the store and the key of a chunk from its period.
	misplaced := listing.InWrongStore
	listing.Objects = slices.DeleteFunc(listing.Objects, func(object fsck.Object) bool {
		hasWrongKey := object.Layout != b.Periods.LayoutOf(object.From)
		if hasWrongKey {
			misplaced = append(misplaced, object.ChunkName)
		}
		return hasWrongKey
	})
	chunks := make([]schema.ChunkName, 0, len(listing.Objects))
	for i := range listing.Objects {
		chunks = append(chunks, listing.Objects[i].ChunkName)
	}
	staying, err := b.LiveChunks(ctx, chunks)
	if err != nil {
		return nil, err
	}
	noteDamaged(o, staying.Damaged)
	b.knowDeletes(ctx, o)
	escaped, err := b.UnappliedDeletes(ctx, listing.Objects)
	if err != nil {
		return nil, err
	}
	out := &rebuilt{Written: write, Leaving: staying.Marked}
	if out.Misplaced, err = b.onlyCopies(ctx, misplaced, staying.Chunks, parallel); err != nil {
		return nil, err
	}
	copier := fsck.Copy{From: b.Bucket, Deletions: escaped, Write: write, Parallel: parallel, Progress: show}
	out.Indexed, err = copier.Upload(ctx, staying.Chunks, b.Bucket, "rebuilt", func(*fsck.Indexed) error {
		// A delete request may have been processed since, and the upload would undo it.
		now, err := b.LiveChunks(ctx, staying.Chunks)
		if err == nil && now.Marked > 0 {
			err = fmt.Errorf("the store removed %s from the index during this run, so nothing was uploaded; stop the "+
				"store, or try again", plural(int64(now.Marked), "chunk"))
		}
		return err
	})
	// If the configuration is wrong, only the old files lead to the misplaced chunks.
	if err != nil || !write || len(out.Misplaced) > 0 {
		return out, err
	}
	// A withheld chunk may become readable again, and only the old files name it.
	isWithheld := func(s fsck.Skipped) bool { return s.Fault == fsck.Withheld }
	if !replace && !slices.ContainsFunc(out.Skipped, isWithheld) {
		return out, removeDamaged(ctx, b, old, listing, out)
	}
	if len(out.Skipped) > 0 {
		return out, fmt.Errorf("%s could not be read: the old index files are kept",
			plural(int64(len(out.Skipped)), "chunk"))
	}
	for i := range old {
		for _, f := range old[i].Files {
			if err := b.Index[old[i].Period].Delete(ctx, f.Key); err != nil {
				return out, fmt.Errorf("cannot delete index file %s: %w", f.Key, err)
			}
			out.Replaced = append(out.Replaced, f.Key)
		}
	}
	return out, nil
}

// onlyCopies returns the keys of those misplaced chunks that have lines which the indexed chunks lack.
func (b *opened) onlyCopies(ctx context.Context, misplaced, indexed []schema.ChunkName, parallel int) (keys []string, err error) {
	if len(misplaced) == 0 {
		return nil, nil
	}
	s, err := b.store()
	if err != nil {
		return nil, err
	}
	_ = s.Requests.Refresh(ctx) // knowDeletes has noted a failure. Deleted lines then count as only copies.
	suspects, copies := fsck.NewChunkSet(b.Bucket, misplaced), fsck.NewChunkSet(b.Bucket, slices.Clone(indexed))
	audit := fsck.Audit{
		From:     s,
		Days:     b.days,
		Parallel: parallel,
		IsSettled: func(name schema.ChunkName) bool {
			_, isMisplaced := suspects.Find(name.ChunkRef)
			_, isIndexed := copies.Find(name.ChunkRef)
			return isIndexed || !isMisplaced
		},
		Copies: func(fsck.ChunkSet) []fsck.ChunkSet { return []fsck.ChunkSet{copies} },
	}
	audited, err := audit.Run(ctx)
	for _, day := range audited.LeftBehind {
		keys = append(keys, day.Keys...)
	}
	return keys, err
}

// noteDamaged prints a note for each damaged list of deletion marks.
func noteDamaged(o *cli.IO, keys []string) {
	for _, key := range keys {
		o.Notef("%s is damaged: it lists chunks for the compactor to remove. They now count as not indexed, and "+
			"rebuild-index will index them again, without lines that were deleted by request", key)
	}
}

// removeDamaged deletes the old files that are damaged or reference missing chunks: the new ones have the rest of their content.
func removeDamaged(ctx context.Context, b *opened, old []fsck.Table, listing *fsck.Listing, out *rebuilt) error {
	there := make(map[string]bool, len(listing.Objects))
	for i := range listing.Objects {
		there[schema.ContentKey(listing.Objects[i].ChunkRef)] = true
	}
	for i := range old {
		for j := range old[i].Files {
			f := &old[i].Files[j]
			bad, err := b.NeedsRebuild(ctx, &old[i], f, there)
			if err != nil {
				return err
			}
			if !bad {
				continue
			}
			if err := b.Index[old[i].Period].Delete(ctx, f.Key); err != nil {
				return fmt.Errorf("cannot delete index file %s: %w", f.Key, err)
			}
			out.Replaced = append(out.Replaced, f.Key)
		}
	}
	return nil
}

func (r *rebuilt) write(o *cli.IO, asJSON bool) error {
	r.Days = []dayCount{}
	for _, k := range r.Counts.Keys() {
		r.Days = append(r.Days, dayCount{fsck.Date(k.Day), k.Tenant, r.Counts[k]})
	}
	err := cli.Findings(o.Result(asJSON, r, r.writeText), len(r.Differences), "%s with differences", plural(int64(len(r.Differences)), "day"))
	err = cli.Findings(err, r.unaccounted(), "keep the old store: it has %s", r.LeftBehind)
	err = cli.Findings(err, len(r.Unexamined), "keep the old store: not all of it was examined")
	if r.lacksWAL {
		err = cli.Findings(err, 1, "keep the old store: lines of its write-ahead log are not copied")
	}
	err = cli.Findings(err, len(r.Misplaced), "%s left out, and all old index files kept: if schema_config is wrong, "+
		"correct it. If a period has just begun, queries may still find them: let the store compact that day. "+
		"Otherwise rebuild the index with the configuration that wrote them, and migrate from it",
		plural(int64(len(r.Misplaced)), "chunk"))
	if r.Plan != nil && r.Written {
		err = findingsOf(err, r.Plan)
	}
	return cli.Findings(err, len(r.Skipped), "%s could not be read", plural(int64(len(r.Skipped)), "chunk"))
}

// summary returns the line with the totals. In a pipe it keeps its released wording, whose fields scripts may count.
func (r *rebuilt) summary(onTerminal bool) string {
	format := "%s (%s) would be indexed; -write does it, %d copied, %d skipped"
	if r.Written {
		format = "%s (%s) indexed, %d copied, %d skipped"
	} else if onTerminal {
		format = "Dry run: %s (%s) would be indexed; %d copied, %d skipped. Add -write to apply."
	}
	return fmt.Sprintf(format, plural(r.Chunks, "chunk"), bytesize.FormatIEC(r.Bytes), r.Copied, len(r.Skipped))
}

func (r *rebuilt) writeText(o *cli.IO) error {
	rows := [][]string{{"day", "tenant", "chunks", "entries"}}
	for _, n := range r.Days {
		rows = append(rows, []string{n.Day, n.Tenant, fmt.Sprint(n.Chunks), fmt.Sprint(n.Entries)})
	}
	if err := o.Table(rows...); err != nil {
		return err
	}
	var out text
	for _, s := range r.Skipped {
		fmt.Fprintf(&out, "skipped %s: %s\n", s.Key, s.Error)
	}
	for _, key := range r.Misplaced {
		fmt.Fprintf(&out, "left out %s: its period has another schema or object store\n", key)
	}
	for _, d := range r.Differences {
		fmt.Fprintf(&out, "differs: %s of %s: %d chunks with %d entries before, %d with %d now\n",
			fsck.Date(d.Day), d.Tenant, d.From.Chunks, d.From.Entries, d.To.Chunks, d.To.Entries)
	}
	if len(r.Differences) > 0 {
		fmt.Fprintln(&out, "If the new store has fewer entries, run the command again with -write.\n"+
			"If it has more, they were pushed to it directly, or they match a delete request.\n"+
			"Wait until the new store has processed that request, or create it there again.")
	}
	for _, key := range r.Replaced {
		fmt.Fprintf(&out, "deleted %s\n", key)
	}
	fmt.Fprintln(&out, r.summary(o.OnTerminal()))
	out.count(r.Cleaned, "chunk", "without the lines that delete requests had removed")
	out.count(int64(r.Leaving), "chunk", "left out: taken out of the index before, and about to be removed")
	if r.Written {
		out.count(int64(r.Withdrawn), "chunk", "of earlier runs removed from the new index: merged or deleted since")
	} else {
		out.count(int64(r.Withdrawn), "chunk", "of earlier runs to remove from the new index: merged or deleted since")
	}
	if r.Written {
		out.count(r.Repaired, "damaged chunk", "of the new store replaced")
	} else {
		out.count(r.Repaired, "damaged chunk", "of the new store to replace")
	}
	if r.Plan != nil {
		out.plan(r.Plan, r.Written)
	}
	out.coverage(r)
	out.leftBehind(r.LeftBehind, r.Trial, r.firstKeptDay)
	if r.WAL != "" {
		fmt.Fprintln(&out, r.WAL)
	}
	if r.Verified || len(r.LeftBehind) > 0 {
		out.WriteString("not covered: lines that are only in a write-ahead log\n")
	}
	if r.Verified && len(r.Differences) == 0 {
		out.WriteString("verified: all days have the same chunks and entries on both sides")
		if r.Plan.LeftOut.Lines > 0 {
			fmt.Fprintf(&out, ", apart from %s left out", plural(int64(r.Plan.LeftOut.Lines), "deleted line"))
		}
		if len(r.Skipped) > 0 {
			fmt.Fprintf(&out, ", apart from %s", plural(int64(len(r.Skipped)), "skipped chunk"))
		}
		out.WriteString("\n")
	}
	return out.write(o)
}
