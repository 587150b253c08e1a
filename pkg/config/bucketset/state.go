package bucketset

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/mirror"
	"logstore/pkg/ruler"
	"logstore/pkg/savedqueries"
)

// RetentionPrefix is the beginning of the keys of all objects in which the compactor keeps the retention in force.
const RetentionPrefix = "__logstore__/compactor/retention"

// State is what a store remembers apart from its logs. This file alone decides where that is kept.
//
// Each kind of state has a home, where Loki and earlier releases look for it. The home changes with the configuration,
// for example when a period is added. So the state is also kept in all other stores that a period names: then it is
// there already when the home moves, when it moves back, and when a period is removed.
type State struct {
	// Deletes are the places of delete requests, the home first. Package deletes merges them request by request.
	Deletes []objstore.Bucket
	// Retention is the retention in force. The compactor uses its home directly.
	Retention    *mirror.Mirror
	SavedQueries *mirror.Mirror
	// Rules are the groups that the API has written; nil if rules are only read from files.
	Rules  *mirror.Mirror
	Alerts *mirror.Mirror
}

// Mirrors returns all state except the delete requests, in the same order for each configuration. Elements may be nil.
func (s *State) Mirrors() []*mirror.Mirror {
	return []*mirror.Mirror{s.Retention, s.SavedQueries, s.Rules, s.Alerts}
}

// place is an object store that holds state.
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

// places are the places of each kind of state, the home first. They may have duplicates.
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
	newestChunks := logs[1]
	several, someLocal := len(distinct(logs)) > 1, len(shared) < len(logs)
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
	// A bucket that is only for rules does not change with the periods.
	withLogs := !where.Shared() || slices.ContainsFunc(shared, func(p place) bool { return p.where.SameBucket(where) })
	if writable && !isPattern(where.Directory) {
		out.rules = []place{rules}
		if several && withLogs {
			out.rules = append(out.rules, shared...)
		}
		// Without a bucket for rules, the API writes to a directory.
		for i, dir := range cfg.RulesDirectories() {
			_, err := os.Stat(dir.Root(ruler.GroupsPrefix))
			wayBack := i == 0 && several && someLocal
			if where.Shared() && !isPattern(dir.Directory) && (err == nil || wayBack) {
				out.rules = append(out.rules, place{where: dir})
			}
		}
	}

	// The next owner of a group needs the state of its alerts, so a bucket that all members see comes first.
	local := place{where: config.ObjectStore{Kind: config.KindFilesystem, Directory: cfg.Ruler.RulePath}}
	switch {
	case where.Shared():
		out.alerts = []place{rules}
	case newestChunks.where.Shared():
		out.alerts = []place{newestChunks}
	default:
		out.alerts = []place{local}
	}
	if several && withLogs {
		out.alerts = append(out.alerts, shared...)
	}
	if several && someLocal {
		out.alerts = append(out.alerts, local)
	}
	return out, nil
}

// StateListings returns the prefixes that the state needs to list in an object store.
func StateListings(cfg *config.Config, where config.ObjectStore) (prefixes []string) {
	at, _ := placesOfState(cfg) // State reports the error.
	add := func(all []place, more ...string) {
		if slices.ContainsFunc(all, place{where: where}.same) {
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

// State opens the places of the state. Each call returns the same State.
func (b *Buckets) State() (*State, error) {
	if b.state != nil {
		return b.state, nil
	}
	at, err := placesOfState(b.cfg)
	if err != nil {
		return nil, err
	}
	s := &State{}
	if b.cfg.Compactor.RetentionEnabled {
		if s.Deletes, err = b.openPlaces(at.deletes); err != nil {
			return nil, err
		}
	}
	for _, kind := range []struct {
		mirror **mirror.Mirror
		places []place
		config mirror.Config
	}{
		{&s.Retention, at.index, mirror.Config{Name: "retention", Prefix: RetentionPrefix, KeepsOwn: true}},
		{&s.SavedQueries, at.index, mirror.Config{
			Name:          "saved-queries",
			Prefix:        savedqueries.Prefix,
			ReadsAnywhere: true,
		}},
		{&s.Rules, at.rules, mirror.Config{
			Name:         "rules",
			Prefix:       ruler.GroupsPrefix,
			Owns:         ruler.IsGroupKey,
			RemovedAfter: ruler.CopiedGroupTime,
		}},
		{&s.Alerts, at.alerts, mirror.Config{
			Name:          "alerts",
			Prefix:        ruler.StatePrefix,
			Rewritten:     true,
			ReadsAnywhere: true,
		}},
	} {
		buckets, err := b.openPlaces(kind.places)
		if err != nil {
			return nil, fmt.Errorf("cannot open the store of %s: %w", kind.config.Name, err)
		}
		if len(buckets) > 0 {
			*kind.mirror = mirror.New(kind.config, b.logger, buckets[0], buckets[1:]...)
		}
	}
	b.state = s
	return s, nil
}

// openPlaces opens the distinct places.
func (b *Buckets) openPlaces(all []place) ([]objstore.Bucket, error) {
	var out []objstore.Bucket
	for i, p := range distinct(all) {
		ownDirectory := p.name == "" && !p.where.Shared()
		if _, err := os.Stat(p.where.Directory); b.OnlyExisting && ownDirectory && err != nil {
			continue
		}
		bucket, err := b.openPlace(p)
		switch {
		case err == nil:
			out = append(out, bucket)
		case i > 0 && ownDirectory:
			b.logger.Warn("cannot keep a copy of state in a directory", "directory", p.where.Directory, "err", err)
		default:
			return nil, err
		}
	}
	return out, nil
}

func (b *Buckets) openPlace(p place) (objstore.Bucket, error) {
	switch {
	case p.rules:
		return b.Rules(p.where)
	case p.name != "":
		bucket, _, err := b.Get(p.name)
		return bucket, err
	}
	directory, err := objstore.NewFilesystem(objstore.FilesystemConfig{Directory: p.where.Root()})
	if err != nil {
		return nil, err
	}
	return directory, nil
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
