package ruler

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// GroupsPrefix is the prefix of the keys of all groups.
const GroupsPrefix = "rules/"

// groupLoader reads groups from a bucket, or from the files of a directory.
type groupLoader struct {
	bucket    objstore.Bucket
	directory *directory // the bucket, if it is one
	// single assigns all groups to the default tenant. onlyGroups ignores rule files.
	single, onlyGroups bool
	cache              map[string]cachedObject
}

// cachedObject is the decoded content of an object with this size and modification time.
type cachedObject struct {
	size    int64
	mod     time.Time
	entries []storedGroup
	errs    []error
	// seen is when a listing first had this size and time, and isFinal is set if the object was read settled later.
	seen    time.Time
	isFinal bool
}

// settled is how long two versions of an object may get the same modification time: buckets count seconds. It is
// measured from the first listing of that time, because the bucket's clock may differ from ours.
const settled = 2 * time.Second

func newSource(b objstore.Bucket, single bool) *groupLoader {
	f, _ := b.(*directory)
	return &groupLoader{bucket: b, directory: f, single: single, cache: map[string]cachedObject{}}
}

func (o *groupLoader) where() string {
	if o.directory != nil {
		return o.bucket.Name()
	}
	return o.bucket.Name() + " under " + GroupsPrefix
}

// groupKey is the key of a group.
func groupKey(id, namespace, group string) string {
	enc := base64.URLEncoding.EncodeToString
	return GroupsPrefix + id + "/" + enc([]byte(namespace)) + "/" + enc([]byte(group))
}

// parseKey parses the key of a group. ok is false for other keys.
func parseKey(key string) (id, namespace, group string, ok bool) {
	parts := strings.Split(key, "/")
	if len(parts) != 4 || parts[0]+"/" != GroupsPrefix {
		return "", "", "", false
	}
	ns, err1 := base64.URLEncoding.DecodeString(parts[2])
	name, err2 := base64.URLEncoding.DecodeString(parts[3])
	if err1 != nil || err2 != nil || len(ns) == 0 || len(name) == 0 {
		return "", "", "", false
	}
	return parts[1], string(ns), string(name), true
}

// IsGroupKey reports whether a key is that of a group which the API has written.
func IsGroupKey(key string) bool {
	_, _, _, ok := parseKey(key)
	return ok
}

// GroupName returns the tenant, the namespace and the name of the group with a key, for messages.
func GroupName(key string) string {
	id, namespace, group, _ := parseKey(key)
	return id + ":" + namespace + "/" + group
}

// isGroup reports whether an object is a single group, and not a rule file.
func (o *groupLoader) isGroup(key string) bool {
	return IsGroupKey(key) && o.directory == nil
}

// fileName returns the name of a file for messages.
func (o *groupLoader) fileName(key string) string {
	if o.directory != nil {
		return o.directory.path(key)
	}
	return key
}

func isRuleFile(name string) bool {
	switch strings.ToLower(path.Ext(name)) {
	case ".yaml", ".yml", ".json":
		return true
	}
	return false
}

// prefixOf returns the prefix of a tenant's groups, or of all groups if id is "".
func (o *groupLoader) prefixOf(id string) string {
	if id == "" || o.single {
		return GroupsPrefix
	}
	return GroupsPrefix + id + "/"
}

// tenantOf returns the tenant that may see the errors of an object.
func (o *groupLoader) tenantOf(key string) string {
	id, _, nested := strings.Cut(strings.TrimPrefix(key, GroupsPrefix), "/")
	switch {
	case !o.isGroup(key) && (o.single || !nested && o.directory == nil):
		return tenant.Default
	case !nested:
		return noTenant
	}
	return id
}

// list returns the objects under a prefix, in ascending order.
func (o *groupLoader) list(ctx context.Context, prefix string) ([]objstore.ObjectInfo, error) {
	var infos []objstore.ObjectInfo
	err := o.bucket.List(ctx, prefix, func(info objstore.ObjectInfo) error {
		infos = append(infos, info)
		return nil
	})
	if err != nil {
		return nil, unreadError{fmt.Errorf("cannot list rule groups in %s: %w", o.bucket.Name(), err)}
	}
	slices.SortFunc(infos, func(a, b objstore.ObjectInfo) int { return strings.Compare(a.Key, b.Key) })
	return infos, nil
}

// withoutStray removes the rule files outside of the directory of the only tenant, if that has some, and returns a
// strayFilesError for them.
func (o *groupLoader) withoutStray(infos []objstore.ObjectInfo) ([]objstore.ObjectInfo, []error) {
	isFile := func(info objstore.ObjectInfo) bool { return !o.isGroup(info.Key) && o.holdsRules(info.Key) }
	isOwn := func(info objstore.ObjectInfo) bool {
		return strings.HasPrefix(info.Key, GroupsPrefix+tenant.Default+"/")
	}
	has := o.directory != nil && o.directory.hasOwn() || o.directory == nil && slices.ContainsFunc(infos, func(info objstore.ObjectInfo) bool { return isOwn(info) && isFile(info) })
	if !o.single || !has {
		return infos, nil
	}
	var strayFiles strayFilesError
	rest := slices.DeleteFunc(infos, func(info objstore.ObjectInfo) bool {
		stray := isFile(info) && !isOwn(info)
		if stray {
			strayFiles = append(strayFiles, o.fileName(info.Key))
		}
		return stray
	})
	if len(strayFiles) == 0 {
		return rest, nil
	}
	return rest, []error{strayFiles}
}

// load returns the groups of a tenant, or of all tenants if id is "", and the errors of unreadable ones. With onlyNames,
// the groups of objects have only the names from the key, and the objects are not read. It must not be called concurrently.
func (o *groupLoader) load(ctx context.Context, id string, onlyNames bool) ([]storedGroup, []error) {
	prefix := o.prefixOf(id)
	infos, err := o.list(ctx, prefix)
	if err != nil {
		last := o.cached(id)
		return last, []error{loadError{error: err, unreadable: true, kept: len(last) > 0}}
	}
	listed := time.Now()
	infos, errs := o.withoutStray(infos)
	there := map[string]bool{}
	for _, info := range infos {
		there[info.Key] = true
	}
	maps.DeleteFunc(o.cache, func(key string, _ cachedObject) bool { return strings.HasPrefix(key, prefix) && !there[key] })
	var entries []storedGroup
	if onlyNames {
		infos = slices.DeleteFunc(infos, func(info objstore.ObjectInfo) bool {
			owner, namespace, group, _ := parseKey(info.Key)
			if o.isGroup(info.Key) {
				entries = append(entries, storedGroup{tenant: owner, namespace: namespace, group: rules.Group{Name: group}})
			}
			return o.isGroup(info.Key)
		})
	}
	for i, body := range o.fetch(ctx, infos) {
		c := o.read(infos[i], body, listed)
		errs = append(errs, c.errs...)
		entries = append(entries, c.entries...)
	}
	return ofTenant(id, entries), errs
}

// ofTenant returns the groups of a tenant, or all if id is "".
func ofTenant(id string, entries []storedGroup) []storedGroup {
	return slices.DeleteFunc(entries, func(e storedGroup) bool { return id != "" && e.tenant != id })
}

// cached returns the groups that were read last. It is used while the bucket is unavailable.
func (o *groupLoader) cached(id string) (entries []storedGroup) {
	for _, c := range o.cache {
		entries = append(entries, c.entries...)
	}
	return ofTenant(id, entries)
}

// fetchConcurrency is how many objects are read concurrently.
const fetchConcurrency = 16

// fetchedObject is the result of a Get. It is zero for an object that did not have to be read.
type fetchedObject struct {
	bytes []byte
	err   error
}

// fetch reads the objects that are not in the cache. The result has one body for each object.
func (o *groupLoader) fetch(ctx context.Context, infos []objstore.ObjectInfo) []fetchedObject {
	bodies := make([]fetchedObject, len(infos))
	var group errgroup.Group
	group.SetLimit(fetchConcurrency)
	for i, info := range infos {
		if _, fresh := o.fresh(info); fresh || !o.holdsRules(info.Key) {
			continue
		}
		group.Go(func() error {
			bodies[i].bytes, bodies[i].err = o.bucket.Get(ctx, info.Key)
			return nil // each error is that of one object
		})
	}
	_ = group.Wait()
	return bodies
}

// holdsRules reports whether an object with this key must be read.
func (o *groupLoader) holdsRules(key string) bool {
	return o.isGroup(key) || o.directory != nil || !o.onlyGroups && isRuleFile(key)
}

// fresh returns the cached content of an object, and whether it is up to date.
func (o *groupLoader) fresh(info objstore.ObjectInfo) (cachedObject, bool) {
	c, ok := o.cache[info.Key]
	return c, ok && c.isFinal && c.size == info.Size && c.mod.Equal(info.ModTime)
}

// read decodes the body of an object that fetch has returned. If the object could not be read, it returns the groups of
// its last version.
func (o *groupLoader) read(info objstore.ObjectInfo, b fetchedObject, listed time.Time) cachedObject {
	old, fresh := o.fresh(info)
	switch {
	case fresh:
		return old
	case !o.holdsRules(info.Key) || errors.Is(b.err, objstore.ErrNotFound):
		return cachedObject{}
	case b.err != nil:
		entries := slices.Clone(old.entries)
		for i := range entries {
			entries[i].isUnread = true
		}
		return cachedObject{entries: entries, errs: []error{loadError{
			error:      fmt.Errorf("cannot read rules: %w", b.err),
			tenant:     o.tenantOf(info.Key),
			unreadable: true,
			kept:       len(old.entries) > 0,
		}}}
	}
	c := cachedObject{size: info.Size, mod: info.ModTime, seen: listed}
	if !old.seen.IsZero() && old.size == c.size && old.mod.Equal(c.mod) {
		c.seen, c.isFinal = old.seen, listed.Sub(old.seen) >= settled
	}
	rel := strings.TrimPrefix(info.Key, GroupsPrefix)
	switch id, rest, nested := strings.Cut(rel, "/"); {
	case o.isGroup(info.Key):
		id, namespace, group, _ := parseKey(info.Key)
		c.entries, c.errs = o.decode(info.Key, id, namespace, group, b.bytes)
	case o.directory != nil && !nested && !o.single:
		c.errs = []error{fmt.Errorf("%s: rules must be in a directory with the name of their tenant, since auth_enabled is true", o.fileName(info.Key))}
	case !nested || o.single && id != tenant.Default:
		c.entries, c.errs = parseRules(o.fileName(info.Key), tenant.Default, rel, b.bytes, old.entries)
	default:
		c.entries, c.errs = parseRules(o.fileName(info.Key), id, rest, b.bytes, old.entries)
	}
	c.errs = invalidRules(o.tenantOf(info.Key), c.errs...)
	o.cache[info.Key] = c
	return c
}

// decode decodes the object of one group. The name in the object must match that in the key.
func (o *groupLoader) decode(key, id, namespace, group string, body []byte) ([]storedGroup, []error) {
	g, err := decodeGroup(body)
	if err != nil {
		if yamlGroup, yamlErr := rules.DecodeGroup(body); yamlErr == nil {
			g, err = yamlGroup, nil
		}
	}
	if err != nil {
		return nil, []error{fmt.Errorf("cannot read rule group %s: %w", key, err)}
	}
	if g.Name != group {
		return nil, []error{fmt.Errorf("rule group %s is named %q in its content, but %q in its key", key, g.Name, group)}
	}
	if errs := g.Validate(); len(errs) > 0 {
		return nil, []error{fmt.Errorf("rule group %s: %w", key, errors.Join(errs...))}
	}
	return []storedGroup{{tenant: id, namespace: namespace, group: g}}, nil
}

// get reads a group from the bucket, never from the cache. A group that does not exist has no rules.
func (o *groupLoader) get(ctx context.Context, id, namespace, group string) (rules.Group, error) {
	key := groupKey(id, namespace, group)
	body, err := o.bucket.Get(ctx, key)
	if errors.Is(err, objstore.ErrNotFound) {
		return rules.Group{Name: group}, nil
	}
	if err != nil {
		return rules.Group{}, fmt.Errorf("cannot read rule group %s: %w", key, err)
	}
	entries, errs := o.decode(key, id, namespace, group, body)
	if len(errs) > 0 {
		return rules.Group{}, errs[0]
	}
	return entries[0].group, nil
}

func (o *groupLoader) set(ctx context.Context, id, namespace string, g *rules.Group) error {
	object, err := encodeGroup(id, namespace, g)
	key := groupKey(id, namespace, g.Name)
	if err == nil {
		err = o.bucket.Put(ctx, key, object)
	}
	if err == nil {
		o.cache[key] = cachedObject{entries: []storedGroup{{tenant: id, namespace: namespace, group: *g}}}
	}
	return err
}

func (o *groupLoader) delete(ctx context.Context, id, namespace, group string) error {
	delete(o.cache, groupKey(id, namespace, group))
	return o.bucket.Delete(ctx, groupKey(id, namespace, group))
}

// parseRules parses a rule file. It replaces invalid groups by their last valid version.
func parseRules(file, id, namespace string, body []byte, before []storedGroup) ([]storedGroup, []error) {
	files, errs := rules.ParseFile(body)
	for i, err := range errs {
		errs[i] = fmt.Errorf("%s: %w", file, err)
	}
	var entries []storedGroup
	good := map[string]bool{}
	for _, f := range files {
		for _, g := range f.Groups {
			good[g.Name] = true
			entries = append(entries, storedGroup{tenant: id, namespace: cmp.Or(f.Namespace, namespace), group: g, file: file})
		}
	}
	for _, e := range before {
		if len(errs) > 0 && !good[e.group.Name] && mentions(errs, e.group.Name) {
			entries = append(entries, e)
		}
	}
	return entries, errs
}

// mentions reports whether one of the errors is about a group, or about the whole file.
func mentions(errs []error, group string) bool {
	for _, err := range errs {
		var e *rules.Error
		if !errors.As(err, &e) || e.Group == "" || e.Group == group {
			return true
		}
	}
	return false
}
