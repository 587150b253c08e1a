package objstore_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// A listing that fails does not choose a prefix, unless the permissions cover only the present prefix.
func TestFormerPrefixCannotBeListed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		former, present int
		fails           bool
		want            string
	}{
		"outage":             {http.StatusInternalServerError, http.StatusOK, true, "/b/pk"},
		"no permissions":     {http.StatusForbidden, http.StatusForbidden, true, "/b/pk"},
		"narrow permissions": {http.StatusForbidden, http.StatusOK, false, "/b/p/k"},
	} {
		t.Run(name, func(t *testing.T) {
			statuses, puts := map[string]int{"pindex/": c.former, "p/index/": c.present}, make(chan string, 2)
			inner := newS3Server(t, func(w http.ResponseWriter, r *http.Request) {
				prefix := r.URL.Query().Get("prefix")
				switch status := statuses[prefix]; {
				case r.Method == http.MethodPut:
					puts <- r.URL.Path
				case status > http.StatusOK:
					w.WriteHeader(status)
				default:
					fmt.Fprintf(w, "<ListBucketResult><Contents><Key>%sf</Key></Contents></ListBucketResult>", prefix)
				}
			})
			former := objstore.FormerPrefix{Prefix: "p", Markers: []string{"index/"}}
			b := objstore.PrefixedUnless(inner, "p/", former, slog.New(slog.DiscardHandler))
			err := b.Put(t.Context(), "k", []byte("x"))
			require.Equal(t, c.fails, err != nil, err)
			clear(statuses)
			require.NoError(t, b.Put(t.Context(), "k", []byte("x")))
			require.Equal(t, c.want, <-puts)
		})
	}
}
