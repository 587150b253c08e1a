package configtool

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/store/skipstore"
)

// declaredPrefixes returns the prefixes of the store's own objects that the sources declare as constants.
func declaredPrefixes(t *testing.T) (prefixes []string) {
	constant := regexp.MustCompile(`Prefix\s+= "((?:__logstore__/[^"]|logstore/|ruler-state/|rules/)[^"]*)"`)
	require.NoError(t, filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, match := range constant.FindAllSubmatch(source, -1) {
			prefixes = append(prefixes, string(match[1]))
		}
		return err
	}))
	require.Contains(t, prefixes, skipstore.BundlePrefix)
	return prefixes
}

// checkDenying checks a configuration on a bucket that denies the listing of one prefix, and has the tenant acme.
func checkDenying(t *testing.T, denied, common, more string) (code int, output string) {
	s3 := &versionedServer{}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch query := r.URL.Query(); {
		case query.Get("prefix") == denied:
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		case query.Get("prefix") == skipstore.BundlePrefix && query.Has("delimiter"):
			const page = "<ListBucketResult><CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes></ListBucketResult>"
			fmt.Fprintf(w, page, skipstore.BundlePrefix+"acme/")
		default:
			s3.ServeHTTP(w, r)
		}
	}))
	defer srv.Close()

	code, out, errs := run(t, "check", write(t, fmt.Sprintf(`
common:
  path_prefix: %q
  storage: {s3: {endpoint: %q, bucketnames: logs, access_key_id: a, secret_access_key: b, s3forcepathstyle: true}}
  %s
schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {period: 24h}}]}
%s
`, t.TempDir(), srv.URL, common, more)))
	return code, out + errs
}

func TestCheckTriesAllListings(t *testing.T) {
	const (
		ring    = "ring: {instance_addr: 127.0.0.1, kvstore: {store: memberlist}}"
		deletes = "compactor: {retention_enabled: true}\n"
		member  = deletes + "auth_enabled: true\nmemberlist: {join_members: [127.0.0.1]}"
	)
	neverListed := []string{"__logstore__/compactor/probe/", "__logstore__/rules/", "__logstore__/state/"}
	for _, prefix := range append(declaredPrefixes(t), "index/", "acme/") {
		code, output := checkDenying(t, prefix, ring, member)
		if slices.Contains(neverListed, prefix) {
			require.Zero(t, code, output)
			continue
		}
		require.Contains(t, output, "cannot list "+prefix+":")
		require.Contains(t, output, "s3:ListBucket")
		require.Equal(t, 3, code, output)
	}

	_, output := checkDenying(t, "fake/", "", deletes+"auth_enabled: false")
	require.Contains(t, output, "cannot list fake/:")

	for _, unused := range []string{"__logstore__/placements/", "__logstore__/deletes/", "fake/"} {
		code, output := checkDenying(t, unused, "", "compactor: {retention_enabled: false}")
		require.Zero(t, code, output)
	}
}
