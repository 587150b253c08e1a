package bucketset

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/objstore/home"
	"logstore/pkg/retention"
	"logstore/pkg/ruler"
	"logstore/pkg/savedqueries"
)

// RetentionPrefix is the beginning of the keys of all objects in which the compactor keeps the retention in force.
const RetentionPrefix = "__logstore__/compactor/retention"

// State is what a store remembers apart from its logs. This file alone decides where that is kept: each kind has one
// home, where Loki and earlier releases look for it.
type State struct {
	Deletes *home.Home
	// Retention is the retention in force.
	Retention    *home.Home
	SavedQueries *home.Home
	// Rules are the groups that the API has written; nil if rules are only read from files.
	Rules  *home.Home
	Alerts *home.Home
}

// Homes returns the homes of all kinds that the configuration has.
func (s *State) Homes() []*home.Home {
	all := []*home.Home{s.Deletes, s.Retention, s.SavedQueries, s.Rules, s.Alerts}
	return slices.DeleteFunc(all, func(h *home.Home) bool { return h == nil })
}

// place is an object store that may hold state.
type place struct {
	where config.ObjectStore
	// name is the name for Get. It is empty for the store of rules and for local directories.
	name  string
	rules bool
}

// same reports whether two places have the same objects.
func (p place) same(q place) bool {
	return p.where.SameBucket(q.where) && p.where.Prefix == q.where.Prefix
}

// private reports whether a place is a directory that holds no logs.
func (p place) private() bool { return p.name == "" && !p.where.Shared() }

// places has the home of each kind of state, followed by the places from which that state may have to be carried over.
// They may have duplicates.
type places struct {
	deletes, index, rules, alerts []place
}

// placesOfState decides where a configuration keeps its state.
func placesOfState(cfg *config.Config) (places, error) {
	// These are the stores of the periods, the newest period first, and its index before its chunks.
	var logs, shared []place
	for i, indexStore := range slices.Backward(componentconfig.IndexStores(cfg)) {
		for _, name := range []string{indexStore, cfg.Schema.Configs[i].ObjectStore} {
			where, err := cfg.ObjectStore(name)
			if err != nil {
				return places{}, err
			}
			logs = append(logs, place{where: where, name: name})
			if where.Shared() {
				shared = append(shared, logs[len(logs)-1])
			}
		}
	}
	out := places{index: logs}

	requests, err := cfg.ObjectStore(cfg.Compactor.DeleteRequestStore)
	if err != nil {
		return places{}, err
	}
	out.deletes = append([]place{{where: requests, name: cfg.Compactor.DeleteRequestStore}}, logs...)

	where, writable, err := cfg.RulerStore()
	if err != nil {
		return places{}, err
	}
	rules := place{where: where, rules: true}
	if writable && !isPattern(where.Directory) {
		out.rules = append([]place{rules}, shared...)
		if where.Shared() {
			out.rules = append(out.rules, logs[0]) // Its record leads to a former bucket of rules.
		}
		// Without a bucket for rules, the API writes to a directory.
		for _, dir := range cfg.RulesDirectories() {
			if where.Shared() && !isPattern(dir.Directory) {
				out.rules = append(out.rules, place{where: dir})
			}
		}
	}

	// The next owner of a group needs the state of its alerts, so a bucket that all members see comes first.
	local := place{where: config.ObjectStore{Kind: config.KindFilesystem, Directory: cfg.Ruler.RulePath}}
	switch newestChunks := logs[1]; {
	case where.Shared():
		out.alerts = []place{rules}
	case newestChunks.where.Shared():
		out.alerts = []place{newestChunks}
	default:
		out.alerts = []place{local}
	}
	out.alerts = append(append(out.alerts, shared...), local)
	return out, nil
}

// StateListings returns the prefixes that the state needs to list in an object store.
func StateListings(cfg *config.Config, where config.ObjectStore) (prefixes []string) {
	at, _ := placesOfState(cfg) // State reports the error.
	add := func(all []place, more ...string) {
		if len(all) > 0 && all[0].same(place{where: where}) {
			prefixes = append(prefixes, more...)
		}
	}
	if cfg.Compactor.RetentionEnabled {
		add(at.deletes, deletes.Listings...)
	}
	add(at.index, RetentionPrefix, savedqueries.Prefix)
	add(at.rules, ruler.GroupsPrefix)
	add(at.alerts, ruler.StatePrefix)
	return prefixes
}

// State opens the homes of the state. Each call returns the same State.
func (b *Buckets) State() (*State, error) {
	if b.state != nil {
		return b.state, nil
	}
	at, err := placesOfState(b.cfg)
	if err != nil {
		return nil, err
	}
	index, _, err := b.Get(at.index[0].name)
	if err != nil {
		return nil, err
	}
	requests := deletes.Items{Logger: b.logger, Config: deletes.Config{
		KeyPrefix: b.cfg.Compactor.DeleteRequestStoreKeyPrefix,
		Directory: b.Scratch,
	}}
	schedule := home.Objects{Name: "retention", Prefix: RetentionPrefix, Fixed: true}
	saved := home.Objects{Name: "saved-queries", Prefix: savedqueries.Prefix}
	rules := home.Objects{
		Name:        "rules",
		Prefix:      ruler.GroupsPrefix,
		Owns:        ruler.IsGroupKey,
		NotesPrefix: "__logstore__/",
	}
	alerts := home.Objects{Name: "alerts", Prefix: ruler.StatePrefix}

	indexStores, err := b.openPlaces(at.index)
	if err != nil {
		return nil, fmt.Errorf("cannot open the object stores for the index: %w", err)
	}

	s := &State{}
	for _, kind := range []struct {
		home   **home.Home
		places []place
		home.Config
	}{
		{&s.Deletes, at.deletes, home.Config{
			Name: "deletes", Noun: "delete requests", Items: requests, Directories: b.directories,
		}},
		{&s.Retention, at.index, home.Config{Name: schedule.Name, Noun: "retention", Items: schedule}},
		{&s.SavedQueries, at.index, home.Config{Name: saved.Name, Noun: "saved queries", Items: saved}},
		{&s.Rules, at.rules, home.Config{
			Name: rules.Name, Noun: "rules", Items: rules,
			MarkerFile: filepath.Join(b.cfg.Common.PathPrefix, "rules.marker"), Watches: ruler.HoldsRules,
		}},
		{&s.Alerts, at.alerts, home.Config{Name: alerts.Name, Noun: "alerts", Items: alerts, Transient: true}},
	} {
		if len(kind.places) == 0 {
			continue
		}
		if kind.Stores, err = b.openPlaces(kind.places); err != nil {
			return nil, fmt.Errorf("cannot open the object store for %s: %w", kind.Name, err)
		}
		kind.Open, kind.Index = b.defined, index.Name()
		kind.Cluster, kind.Member = b.cfg.Memberlist.Label, b.Member
		kind.LabelsInUse = func(ctx context.Context) ([]string, error) { return labelsInUse(ctx, indexStores) }
		*kind.home = home.New(kind.Config, b.logger)
	}
	b.state = s
	return s, nil
}

// labelsInUse returns the labels of the clusters that have a claim in any of the stores. A renamed cluster removes the
// claim of its former label.
func labelsInUse(ctx context.Context, stores []home.Store) (labels []string, err error) {
	for _, store := range stores {
		found, err := retention.ClaimingClusters(ctx, store.Bucket, time.Now())
		if err != nil {
			return nil, err
		}
		labels = append(labels, found...)
	}
	return labels, nil
}

// openPlaces opens the distinct places. It creates no directory but the home, and leaves out those that are missing.
func (b *Buckets) openPlaces(all []place) (out []home.Store, err error) {
	for i, p := range distinct(all) {
		var bucket objstore.Bucket
		_, missing := os.Stat(p.where.Root())
		switch {
		case p.private() && missing != nil && i > 0:
			continue
		case p.private() && missing != nil && b.OnlyExisting:
			bucket, err = b.openDirectory(b.emptyDirectory())
		case p.rules:
			bucket, err = b.Rules(p.where)
		case p.name != "":
			bucket, _, err = b.Get(p.name)
		default:
			bucket, err = b.openDirectory(p.where.Root())
		}
		if err != nil {
			return nil, err
		}
		out = append(out, home.Store{Bucket: bucket, Private: p.private()})
	}
	return out, nil
}

// emptyDirectory stands for a directory that is missing and must not be created.
func (b *Buckets) emptyDirectory() string { return filepath.Join(b.Scratch, "empty") }

// openDirectory opens a directory as a bucket, and creates it if it is missing.
func (b *Buckets) openDirectory(path string) (objstore.Bucket, error) {
	directory, err := filesystem.New(filesystem.Config{Directory: path, Optional: b.Optional})
	if err != nil {
		return nil, err
	}
	return b.guard(directory), nil
}

// defined returns the store that has a name and is defined in storage_config, whether a period uses it or not, or nil.
func (b *Buckets) defined(name string) objstore.Bucket {
	for _, alias := range b.cfg.ObjectStoreNames() {
		if bucket, _, err := b.Get(alias); err == nil && bucket.Name() == name {
			return bucket
		}
	}
	return nil
}

// directories returns the directories of storage_config by their names there, if each member may have its own.
func (b *Buckets) directories() map[string]objstore.Bucket {
	if b.cfg.Ingester.Lifecycler.Ring.KVStore.Store != config.RingMemberlist {
		return nil
	}
	all := map[string]objstore.Bucket{}
	for _, alias := range b.cfg.ObjectStoreNames() {
		if where, err := b.cfg.ObjectStore(alias); err != nil || where.Shared() {
			continue
		}
		if bucket, _, err := b.Get(alias); err == nil {
			all[alias] = bucket
		}
	}
	return all
}

// distinct returns the places without those that have the objects of an earlier one.
func distinct(all []place) (out []place) {
	for _, p := range all {
		if !slices.ContainsFunc(out, p.same) {
			out = append(out, p)
		}
	}
	return out
}

// isPattern reports whether the name of a directory of rules has wildcards.
func isPattern(directory string) bool { return strings.ContainsAny(directory, "*?[") }
