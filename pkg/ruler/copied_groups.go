package ruler

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"logstore/pkg/objstore"
)

// copiedPrefix is the prefix of the notes that earlier releases wrote when they copied a group from the directory of a
// member to the bucket. They left the directory as it was, so a note whose group is gone stands for a removal.
const copiedPrefix = "__logstore__/rules/"

// CopiedGroupTime returns when the group with a key was written that an earlier release has copied to a bucket. It
// returns the zero time if the bucket has no sound note on that group.
func CopiedGroupTime(ctx context.Context, b objstore.Bucket, key string) (time.Time, error) {
	text, err := b.Get(ctx, copiedPrefix+strings.TrimPrefix(key, GroupsPrefix))
	if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return time.Time{}, err
	}
	var note struct {
		Written time.Time `json:"written"`
	}
	_ = json.Unmarshal(text, &note) // A damaged note leaves the time zero.
	return note.Written, nil
}
