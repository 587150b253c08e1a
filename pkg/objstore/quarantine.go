package objstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// QuarantinePrefix begins the keys of damaged objects that were moved to the quarantine, for a person to look at. The original key
// follows it, without __logstore__/ and compactor/.
const QuarantinePrefix = "__logstore__/compactor/damaged/"

// Quarantine moves a damaged object of logstore to the quarantine and returns its new key; empty if the object does not exist any
// more. The copy has what can be read of the object, and is on stable storage before the object is deleted.
func Quarantine(ctx context.Context, b Bucket, key string) (to string, err error) {
	to, err = QuarantineCopy(ctx, b, key)
	if err == nil && to != "" {
		err = b.Delete(ctx, key)
	}
	if err != nil {
		return "", fmt.Errorf("cannot quarantine a damaged object: %w", err)
	}
	return to, nil
}

// QuarantineCopy is Quarantine without the deletion, for an object that is about to be replaced.
func QuarantineCopy(ctx context.Context, b Bucket, key string) (to string, err error) {
	body, err := readDamaged(ctx, b, key)
	if errors.Is(err, ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	to = QuarantinePrefix + strings.TrimPrefix(strings.TrimPrefix(key, "__logstore__/"), "compactor/")
	if err := b.Put(ctx, to, body); err != nil {
		return "", err
	}
	return to, nil
}

// readDamaged is Get for an object that may differ from what was put.
func readDamaged(ctx context.Context, b Bucket, key string) ([]byte, error) {
	body, err := b.Get(ctx, key)
	if damaged, ok := errors.AsType[*CorruptError](err); ok {
		return damaged.Body, nil
	}
	return body, err
}
