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
	for _, err := range got.errs {
		if errors.As(err, &unreadError{}) {
			return nil, err
		}
	}
	out := map[string]string{}
	for id, namespaces := range got.groups {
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
	return out, ctx.Err()
}
