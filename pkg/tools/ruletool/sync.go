package ruletool

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"logstore/internal/english"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
)

// pageNamespace is where the web page saves its rules.
const pageNamespace = "alerts"

// syncer is the command sync.
type syncer struct {
	remoteFlags
	write, prune bool
	// groups are the groups of the files. owned has the namespaces from which other groups are removed.
	groups map[groupID]*rules.Group
	owned  map[string]bool
}

func syncCommand() *cli.Command {
	s := &syncer{groups: map[groupID]*rules.Group{}, owned: map[string]bool{}}
	return &cli.Command{
		Name:    "sync",
		Args:    "PATH...",
		Summary: "make the rule groups of a running store equal to files and directories",
		Help: "Shows the groups that would be added, changed and removed. A file's namespace is its key\n" +
			"`namespace`, or else its name without the extension. In `alerts`, where the web page saves,\n" +
			"groups are removed only if a file has `namespace: alerts`. Nothing changes if a file is invalid.\n\n" +
			remoteHelp,
		Flags: func(set *flag.FlagSet) {
			s.register(set)
			set.BoolVar(&s.write, "write", false, "make the changes")
			set.BoolVar(&s.prune, "prune", false, "also remove the namespaces that have no file")
		},
		Run: s.run,
	}
}

func (s *syncer) run(ctx context.Context, io *cli.IO, args []string) error {
	if err := s.read(args); err != nil {
		return err
	}
	changes, err := s.changes(ctx, io)
	if err != nil {
		return err
	}
	err = io.Result(s.json, append([]*Change{}, changes...), func(io *cli.IO) error {
		count := map[string]int{}
		for _, c := range changes {
			count[c.Action]++
			head := c.Action + " " + c.groupID.String()
			if c.Action == "keep" {
				head += ": it is in a rule file of the store"
			}
			fmt.Fprintln(io.Stdout, strings.Join(append([]string{head}, c.Lines...), "\n  "))
		}
		_, err := fmt.Fprintf(io.Stdout, "%s to add, %d to change, %d to remove\n",
			english.Plural(count["add"], "group"), count["change"], count["remove"])
		return err
	})
	changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.Action == "keep" })
	if err != nil || len(changes) == 0 {
		return err
	}
	if !s.write {
		io.Notef("nothing was changed: add -write")
		return nil
	}
	for _, c := range gainersFirst(changes) {
		if err := s.apply(ctx, io, c); err != nil {
			return fmt.Errorf("namespace %s, %w", c.Namespace, err)
		}
	}
	return nil
}

// read reads and validates the rule files of some paths.
func (s *syncer) read(paths []string) error {
	files, err := ruleFiles(paths)
	if err != nil {
		return err
	}
	fileOf := map[groupID]string{}
	for _, file := range files {
		text, err := os.ReadFile(filepath.Clean(file))
		if err != nil {
			return err
		}
		documents, errs := rules.ParseFile(text)
		for _, doc := range documents {
			if doc.Namespace == "" && len(doc.Groups) == 0 && len(documents) > 1 {
				continue // A stray "---" must not empty the namespace of the file's name.
			}
			namespace := cmp.Or(doc.Namespace, strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)))
			s.owned[namespace] = s.owned[namespace] || namespace != pageNamespace || doc.Namespace != ""
			for _, g := range doc.Groups {
				id := groupID{namespace, g.Name}
				if other, ok := fileOf[id]; ok {
					errs = append(errs, fmt.Errorf("the group %s is also in %s: rename one of them", id, other))
				}
				errs = append(errs, ruler.CheckGroup(namespace, &g))
				s.groups[id], fileOf[id] = &g, file
			}
		}
		if err := errors.Join(errs...); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	if s.prune && len(s.owned) == 0 {
		return fmt.Errorf("only empty files in %s: -prune would remove all rules", strings.Join(paths, ", "))
	}
	return nil
}

// changes compares the groups of the files with the store. The result is sorted by namespace and group.
func (s *syncer) changes(ctx context.Context, io *cli.IO) (changes []*Change, _ error) {
	s.listing = url.Values{rules.MarkFiles: {"true"}}
	stored, listing, err := s.storedGroups(ctx, io)
	if err != nil {
		return nil, err
	}
	for id, g := range s.groups {
		if strings.Contains(listing, "\n"+rules.UnreadComment(id.Namespace, id.Group)) {
			delete(stored, id) // The store may have it only in memory.
		}
		if stored[id] == nil {
			changes = append(changes, &Change{Action: "add", groupID: id, to: g})
		}
	}
	for id, g := range stored {
		if s.groups[id] != nil {
			changes = append(changes, &Change{Action: "change", groupID: id, from: g, to: s.groups[id]})
		} else if s.owned[id.Namespace] || s.prune && id.Namespace != pageNamespace {
			changes = append(changes, &Change{Action: "remove", groupID: id, from: g})
		}
	}
	for _, c := range changes {
		if c.Lines, err = changedLines(c.from, c.to); err != nil {
			return nil, err
		}
		if len(c.Lines) > 0 && strings.Contains(listing, "\n"+rules.FileComment(c.Namespace, c.Group)) {
			c.Action, c.Lines = "keep", []string{}
		}
	}
	slices.SortFunc(changes, func(a, b *Change) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Group, b.Group))
	})
	return slices.DeleteFunc(changes, func(c *Change) bool { return c.Action == "change" && len(c.Lines) == 0 }), nil
}
