package logcli

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/english"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// partFlags configure the files of a download in parts.
type partFlags struct {
	prefix                 string
	overwrite, merge, keep bool
}

func (f *partFlags) register(set *flag.FlagSet) {
	*f = partFlags{}
	set.StringVar(&f.prefix, "part-path-prefix", "", "write each part to a separate file whose name begins with this "+
		"`PREFIX`; rerun the same command\n"+
		"to resume; all entries are fetched, and -limit is ignored")
	set.BoolVar(&f.overwrite, "overwrite-completed-parts", false, "download parts again even if their files exist")
	set.BoolVar(&f.merge, "merge-parts", false,
		"when all parts are downloaded, write them to standard output in order, and remove the files")
	set.BoolVar(&f.keep, "keep-parts", false, "with -merge-parts: do not remove the files")
}

func (f *partFlags) check() error {
	switch {
	case f.prefix == "" && (f.merge || f.overwrite):
		return cli.Usagef("-merge-parts and -overwrite-completed-parts need -part-path-prefix")
	case f.keep && !f.merge:
		return cli.Usagef("-keep-parts requires -merge-parts: without merging, the files are always kept")
	}
	return nil
}

// partTime is the time format in file names: with whole seconds, files sort by time.
const partTime = "20060102T150405.999999999Z"

// partPath returns the name of a part's file: prefix-START-END-QUERY.part, in UTC. QUERY is a hash of everything that
// its content depends on, so that other queries do not use it.
func (q *query) partPath(cl *client.Client, r client.Range) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %s %+v", cl.Address(), cl.Tenant(), r.Query, r.Direction, r.Interval, q.outputFlags))
	return fmt.Sprintf("%s-%s-%s-%s.part", q.parts.prefix, r.Start.UTC().Format(partTime), r.End.UTC().Format(partTime), hex.EncodeToString(sum[:4]))
}

// incompletePath returns the name of a part's file if the part may lack lines. A glob for all parts still finds it.
func incompletePath(path string) string {
	return strings.TrimSuffix(path, ".part") + ".incomplete.part"
}

// download fetches each part of the time range into a file, several at a time. A file at partPath is complete, and is
// not fetched again.
func (q *query) download(ctx context.Context, io *cli.IO, cl *client.Client, r client.Range, all *stats, show *progress) error {
	r.Limit = 0
	list := q.split(r)
	if _, err := q.printer(io, true); err != nil { // validate the flags before anything is fetched
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(q.workers)
	var fetched, present, incomplete, entries atomic.Int64
	files := make([]string, len(list))
	for i, part := range list {
		group.Go(func() error {
			path := q.partPath(cl, part)
			files[i] = path
			if _, err := os.Stat(path); err == nil && !q.parts.overwrite {
				present.Add(1)
				return nil
			}
			n, written, err := q.fetchPart(ctx, cl, part, path, all)
			if err != nil {
				return err
			}
			if files[i] = written; written != path {
				incomplete.Add(1)
			}
			show.Show("%d of %d parts, %d entries", fetched.Add(1)+present.Load(), len(list), entries.Add(int64(n)))
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	show.End()
	if !q.quiet {
		io.Notef("fetched %s with %s; skipped %s already downloaded", english.Plural(int(fetched.Load()), "part"),
			english.Plural(int(entries.Load()), "entry"), english.Plural(int(present.Load()), "part"))
	}
	if n := incomplete.Load(); n > 0 {
		io.Warn(fmt.Sprintf("%d of %d parts may lack lines, because the store returned a warning or their time range "+
			"has not ended; rerun the command to fetch them again", n, len(list)))
	}
	if q.parts.merge {
		for _, path := range files {
			if err := q.mergePart(io, path); err != nil {
				return err
			}
		}
	}
	return q.check(entries.Load()+present.Load() > 0)
}

// fetchPart writes a part, and returns the number of its entries and the name of its file. That name is path only if
// the part is complete: its time had ended before the first request, and no answer had a warning.
func (q *query) fetchPart(
	ctx context.Context, cl *client.Client, r client.Range, path string, all *stats,
) (entries int, written string, err error) {
	complete := !r.End.After(time.Now())
	cl = cl.OnWarning(func(string) { complete = false })

	unfinished := path + ".tmp"
	// The directory may be shared. A file that is already there would keep its mode and its owner, or be a link.
	_ = os.Remove(unfinished) // If it stays, OpenFile fails.
	file, err := os.OpenFile(filepath.Clean(unfinished), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return 0, "", fmt.Errorf("cannot write a part file of the download: %w", err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
			_ = os.Remove(unfinished) // the first error is returned
		}
	}()
	p, err := q.printer(&cli.IO{Stdout: file}, true)
	if err != nil {
		return 0, "", err
	}
	p.includeCommon = true // other parts may have other common labels
	if err := q.pager(cl, r, all).run(ctx, p.page); err != nil {
		return 0, "", err
	}
	if err := errors.Join(file.Sync(), file.Close()); err != nil {
		return 0, "", fmt.Errorf("cannot write %s: %w", unfinished, err)
	}

	// A part has one file, so that the files together have each line once.
	written, outdated := path, incompletePath(path)
	if !complete {
		written, outdated = outdated, written
	}
	if err := os.Remove(outdated); err != nil && !errors.Is(err, os.ErrNotExist) {
		return 0, "", fmt.Errorf("cannot replace a part file of the download: %w", err)
	}
	if err := os.Rename(unfinished, written); err != nil {
		return 0, "", fmt.Errorf("cannot write a part file of the download: %w", err)
	}
	return p.count, written, nil
}

// mergePart writes the file of a part to the standard output.
func (q *query) mergePart(console *cli.IO, path string) error {
	file, err := os.Open(filepath.Clean(path))
	if err != nil {
		return fmt.Errorf("cannot merge the downloaded part files: %w", err)
	}
	_, err = io.Copy(console.Stdout, bufio.NewReader(file))
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("cannot merge %s: %w", path, err)
	}
	if q.parts.keep {
		return nil
	}
	return os.Remove(path)
}
