package ruler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// Errors of a store and of the calls that change it. Their texts are Loki's, since clients search for them.
var (
	ErrNoGroups          = errors.New("no rule groups found")
	ErrGroupNotFound     = errors.New("group does not exist")
	ErrNamespaceNotFound = errors.New("group namespace does not exist")
	// ErrReadOnly is matched by the errors of a read-only store.
	ErrReadOnly = errors.New("rules may not be changed")
	// ErrInvalid is matched by the errors of invalid requests.
	ErrInvalid = errors.New("bad request")
)

// readOnly is an ErrReadOnly with the text by which Grafana recognises a local store.
type readOnly string

func (e readOnly) Error() string        { return string(e) }
func (e readOnly) Is(target error) bool { return target == ErrReadOnly }

// invalid is an ErrInvalid with a text of its own.
type invalid string

func (e invalid) Error() string        { return string(e) }
func (e invalid) Is(target error) bool { return target == ErrInvalid }

// storedGroup is a group of a store.
type storedGroup struct {
	tenant, namespace string
	group             rules.Group
	// file is the rule file that has the group; "" if the group is an object of its own.
	file string
	// isUnread is set if the object is lost or cannot be read, and group is its last version.
	isUnread bool
}

// Store has the groups of all tenants: files that are only read, and objects that the API may change. It must not be used
// concurrently: the Ruler serialises the calls.
type Store struct {
	sources []*groupLoader
	objects *groupLoader // nil: read only
	// names is the last result of recentNames, which was listed at namesAt.
	names   loaded
	namesAt time.Time
}

// NewLocal returns a read-only store of the rule files in a directory, or of those that match a pattern. With single, all
// of them belong to the default tenant.
func NewLocal(pattern string, single bool) (*Store, error) {
	f, err := openDirectory(pattern, single)
	if err != nil {
		return nil, err
	}
	return &Store{sources: []*groupLoader{newSource(f, single)}}, nil
}

// NewDirectory returns a store of the rule files in a directory, and of the groups that the API writes to the bucket, which
// is the same directory. The directories in except hold other objects, and are not searched for rule files.
func NewDirectory(pattern string, b objstore.Bucket, single bool, except ...string) (*Store, error) {
	s, err := NewLocal(pattern, single)
	if err != nil {
		return nil, err
	}
	s.sources[0].directory.except = except
	s.objects = NewBucket(b, single).objects
	s.objects.onlyGroups = true // the files are read as such
	s.sources = append([]*groupLoader{s.objects}, s.sources...)
	return s, nil
}

// NewBucket returns a store of groups in a bucket.
func NewBucket(b objstore.Bucket, single bool) *Store {
	o := newSource(b, single)
	return &Store{sources: []*groupLoader{o}, objects: o}
}

// inDirectory reports whether the API writes groups to a directory.
func (s *Store) inDirectory() bool { return s.objects != nil && s.objects.onlyGroups }

// loaded is the content of a Store.
type loaded struct {
	groups map[string]map[string][]storedGroup // by tenant and namespace, in the order of their names
	count  int
	errs   []error
	// stray has the files that belong to no tenant; nil: none.
	stray strayFilesError
	// later reads the store once more, at its first call. Only a synchronisation sets it.
	later func() loaded
}

// warnings returns the warnings of all groups, sorted.
func (l *loaded) warnings() []string {
	var out []string
	for id, namespaces := range l.groups {
		for namespace, groups := range namespaces {
			for i := range groups {
				for _, w := range groups[i].group.Warnings() {
					out = append(out, fmt.Sprintf("%s: %v", cmp.Or(groups[i].file, id+"/"+namespace), w))
				}
			}
		}
	}
	slices.Sort(out)
	return out
}

// strayFilesError has the files outside of the directory of the only tenant. They are not evaluated.
type strayFilesError []string

func (e strayFilesError) Error() string {
	const most = 10
	names := strings.Join(e[:min(len(e), most)], ", ")
	if len(e) > most {
		names += fmt.Sprintf(" and %d others", len(e)-most)
	}
	return fmt.Sprintf("%s: not evaluated, because rules are read from the tenant's directory %s: move the files there, or remove them", names, tenant.Default)
}

// unreadError is a failure to list or read a source: its groups are unknown.
type unreadError struct{ error }

// Unwrap returns the reason.
func (e unreadError) Unwrap() error { return e.error }

// load returns the groups of one tenant, or of all if tenant is "". If two sources have the same group, the object has
// precedence over the file. With onlyNames, the groups may have only their names.
func (s *Store) load(ctx context.Context, tenant string, onlyNames bool) loaded {
	out := loaded{groups: map[string]map[string][]storedGroup{}}
	seen := map[[3]string]string{}
	for _, src := range s.sources {
		entries, errs := src.load(ctx, tenant, onlyNames)
		for _, err := range errs {
			if files := (strayFilesError)(nil); errors.As(err, &files) {
				out.stray = append(out.stray, files...)
				continue
			}
			out.errs = append(out.errs, err)
		}
		for _, e := range entries {
			key := [3]string{e.tenant, e.namespace, e.group.Name}
			if other, ok := seen[key]; ok {
				err := fmt.Errorf("%s: group %q of namespace %q is already defined in %s", e.file, e.group.Name, e.namespace, other)
				out.errs = append(out.errs, invalidRules(e.tenant, err)...)
				continue
			}
			seen[key] = e.file
			if e.file == "" {
				seen[key] = "the bucket"
			}
			out.add(e)
		}
	}
	return out
}

// recentNames returns the names of all groups as they were a moment ago, so that many changes share one listing.
func (s *Store) recentNames(ctx context.Context) loaded {
	if time.Since(s.namesAt) >= settled || s.names.unread() != nil {
		s.names, s.namesAt = s.load(ctx, "", true), time.Now()
	}
	return s.names
}

func (l *loaded) add(e storedGroup) {
	if l.groups[e.tenant] == nil {
		l.groups[e.tenant] = map[string][]storedGroup{}
	}
	l.groups[e.tenant][e.namespace] = append(l.groups[e.tenant][e.namespace], e)
	l.count++
}

// files returns the files that have groups, in ascending order.
func (l *loaded) files() []string {
	set := map[string]bool{}
	for _, namespaces := range l.groups {
		for _, entries := range namespaces {
			for _, e := range entries {
				if e.file != "" {
					set[e.file] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(set))
}

// Files returns the rule files that have groups, in ascending order.
func (s *Store) Files(ctx context.Context) []string {
	got := s.load(ctx, "", false)
	return got.files()
}

// where returns the locations that the store reads.
func (s *Store) where() []string {
	var out []string
	for _, src := range s.sources {
		out = append(out, src.where())
	}
	return out
}
