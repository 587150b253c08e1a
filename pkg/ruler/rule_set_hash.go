package ruler

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/ruler/rules"
)

// Fingerprints returns a hash of the rules of each tenant. Members that read the same rules return the same hashes. It
// fails if not all rules could be read.
func (r *Ruler) Fingerprints(ctx context.Context) (map[string]string, error) {
	got := r.load(ctx, "")
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return got.fingerprints()
}

// syncedFingerprints is Fingerprints for the rules of the last synchronisation, so it does not read the store.
func (r *Ruler) syncedFingerprints(ctx context.Context) (map[string]string, error) {
	if synced := r.synced.Load(); synced != nil {
		return (*synced)()
	}
	return r.Fingerprints(ctx)
}

func (l *loaded) fingerprints() (map[string]string, error) {
	for _, err := range l.errs {
		if errors.As(err, &unreadError{}) {
			return nil, err
		}
	}
	out := map[string]string{}
	for id, namespaces := range l.groups {
		h := sha256.New()
		for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
			texts := make([]string, 0, len(namespaces[namespace]))
			for _, e := range namespaces[namespace] {
				text, err := rules.Marshal(e.group)
				if err != nil {
					return nil, err
				}
				texts = append(texts, string(text))
			}
			slices.Sort(texts)
			if _, err := fmt.Fprintf(h, "%q %q\n", namespace, texts); err != nil {
				return nil, err
			}
		}
		out[id] = hex.EncodeToString(h.Sum(nil)[:16])
	}
	return out, nil
}
