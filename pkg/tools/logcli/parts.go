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
	"sync/atomic"

	"golang.org/x/sync/errgroup"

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
	set.StringVar(&f.prefix, "part-path-prefix", "", "write each part to a file of its own whose name begins with this `PREFIX`, and take the rest where\nit was left when the same command is run again; all entries are taken, -limit does not count")
	set.BoolVar(&f.overwrite, "overwrite-completed-parts", false, "download parts again even if their files exist")
	set.BoolVar(&f.merge, "merge-parts", false, "write the files in order to the standard output when all are there, and remove them")
	set.BoolVar(&f.keep, "keep-parts", false, "with -merge-parts: do not remove the files")
}

func (f *partFlags) check() error {
	switch {
	case f.prefix == "" && (f.merge || f.overwrite):
		return cli.Usagef("-merge-parts and -overwrite-completed-parts need -part-path-prefix")
	case f.keep && !f.merge:
		return cli.Usagef("-keep-parts is for -merge-parts: files that are not merged are kept")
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

// download fetches each part of the time range into a file, several at a time. A file with its final name is complete.
func (q *query) download(ctx context.Context, io *cli.IO, cl *client.Client, r client.Range, all *stats, show *progress) error {
	r.Limit = 0
	list := q.split(r)
	if _, err := q.printer(io, true); err != nil { // validate the flags before anything is fetched
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(q.workers)
	var fetched, present, entries atomic.Int64
	for _, part := range list {
		group.Go(func() error {
			path := q.partPath(cl, part)
			if _, err := os.Stat(path); err == nil && !q.parts.overwrite {
				present.Add(1)
				return nil
			}
			n, err := q.fetchPart(ctx, io, cl, part, path, all)
			if err == nil {
				show.Show("%d of %d parts, %d entries", fetched.Add(1)+present.Load(), len(list), entries.Add(int64(n)))
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	show.End()
	if !q.quiet {
		io.Notef("%d parts with %d entries, and %d parts that were there already", fetched.Load(), entries.Load(), present.Load())
	}
	if q.parts.merge {
		for _, part := range list {
			if err := q.mergePart(io, q.partPath(cl, part)); err != nil {
				return err
			}
		}
	}
	return q.check(entries.Load()+present.Load() > 0)
}

// fetchPart writes a part to path and returns how many entries it has. Until it is complete the file has a temporary name.
func (q *query) fetchPart(ctx context.Context, console *cli.IO, cl *client.Client, r client.Range, path string, all *stats) (entries int, err error) {
	unfinished := path + ".tmp"
	file, err := os.Create(filepath.Clean(unfinished))
	if err != nil {
		return 0, fmt.Errorf("cannot write a part: %w", err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
			_ = os.Remove(unfinished) // the first error is returned
		}
	}()
	to := *console
	to.Stdout = file
	p, err := q.printer(&to, true)
	if err != nil {
		return 0, err
	}
	p.includeCommon = true // other parts may have other common labels
	pages := &pager{client: cl, query: r, batch: q.batch, most: maxPage, stats: all}
	if err := pages.run(ctx, p.page); err != nil {
		return 0, err
	}
	if err := errors.Join(file.Sync(), file.Close()); err != nil {
		return 0, fmt.Errorf("cannot write %s: %w", unfinished, err)
	}
	if err := os.Rename(unfinished, path); err != nil {
		return 0, fmt.Errorf("cannot write a part: %w", err)
	}
	return p.count, nil
}

// mergePart writes the file of a part to the standard output.
func (q *query) mergePart(console *cli.IO, path string) error {
	file, err := os.Open(filepath.Clean(path))
	if err != nil {
		return fmt.Errorf("cannot merge the parts: %w", err)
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
