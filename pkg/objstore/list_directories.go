package objstore

import (
	"context"
	"slices"
	"sort"
	"strings"
)

// ListDirectories returns the objects below each of the directories, whose names end with a slash. It lists their
// common prefix once, which takes a request for each thousand objects instead of one for each directory. So there
// should be few other objects below that prefix.
func ListDirectories(
	ctx context.Context, b Bucket, dirs []string, opts ...ListOption,
) (map[string][]ObjectInfo, error) {
	found := make(map[string][]ObjectInfo, len(dirs))
	if len(dirs) == 0 {
		return found, nil
	}
	dirs = slices.Sorted(slices.Values(dirs))
	prefix, last := []rune(dirs[0]), dirs[len(dirs)-1]
	for !strings.HasPrefix(last, string(prefix)) {
		prefix = prefix[:len(prefix)-1]
	}
	err := b.List(ctx, string(prefix), func(o ObjectInfo) error {
		i := sort.Search(len(dirs), func(i int) bool { return dirs[i] > o.Key }) - 1
		if i >= 0 && strings.HasPrefix(o.Key, dirs[i]) {
			found[dirs[i]] = append(found[dirs[i]], o)
		}
		return nil
	}, opts...)
	if err != nil {
		return nil, err
	}
	return found, nil
}
