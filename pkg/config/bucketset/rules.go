package bucketset

import (
	"os"

	"logstore/pkg/config"
	"logstore/pkg/ruler"
)

// RuleStore opens the store of rule groups. single is set if there is one tenant only.
func (b *Buckets) RuleStore(single bool) (*ruler.Store, error) {
	where, _, err := b.cfg.RulerStore()
	if err != nil {
		return nil, err
	}
	if _, missing := os.Stat(where.Directory); missing != nil && b.cfg.Logstore.ReadOnly && !isPattern(where.Directory) {
		where.Directory = b.emptyDirectory()
	}
	state, err := b.State()
	switch {
	case err != nil:
		return nil, err
	case state.Rules == nil:
		return ruler.NewLocal(where.Directory, single)
	case where.Kind == config.KindFilesystem:
		return ruler.NewDirectory(where.Directory, state.Rules, single, b.objectDirectories(where)...)
	}
	return ruler.NewBucket(state.Rules, single), nil
}

// objectDirectories returns the directories that must not be searched for rule files. Loki treats the directory of
// ruler_storage as a bucket, so that directory may also hold the logs, and the rules may have a prefix in it.
func (b *Buckets) objectDirectories(rules config.ObjectStore) (dirs []string) {
	if rules.Block != "ruler_storage.filesystem" {
		return nil
	}
	if rules.Prefix != "" {
		dirs = append(dirs, rules.Root())
	}
	for _, p := range b.cfg.Schema.Configs {
		if logs, err := b.cfg.ObjectStore(p.ObjectStore); err == nil && !logs.Shared() {
			dirs = append(dirs, logs.Root())
		}
	}
	return dirs
}
