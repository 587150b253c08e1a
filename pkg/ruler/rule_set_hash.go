package ruler

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"logstore/internal/unicode15"
	"logstore/pkg/logql/syntax"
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
				text, err := e.group.HashedText()
				if err != nil {
					return nil, err
				}
				if slices.ContainsFunc(e.group.Rules, func(r rules.Rule) bool { return unwrapsTimestamp(r.Expr) }) {
					text = append(text, "with timestamps"...)
				}
				texts = append(texts, string(text))
			}
			slices.Sort(texts)
			h.Write([]byte(unicode15.Escape(fmt.Sprintf("%q %q\n", namespace, texts))))
		}
		out[id] = hex.EncodeToString(h.Sum(nil)[:16])
	}
	return out, nil
}

// unwrapsTimestamp reports whether a rule gets a suffix in the hash. Release 0.15.0 adds that suffix, and the members
// of both releases must get the same hash.
func unwrapsTimestamp(query string) bool {
	if !strings.Contains(query, syntax.TimestampLabel) {
		return false
	}
	expr, err := syntax.Parse(query)
	return err == nil && syntax.UnwrapsTimestamp(expr)
}
