package configtool

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// versionedServer is an S3 server with one object. A setting that is empty may not be read.
type versionedServer struct {
	versioning string
	lifecycle  string
	versionID  string

	mu   sync.Mutex
	key  string
	body []byte
}

func (s *versionedServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	setting := func(text string) {
		switch text {
		case "":
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		case "none":
			http.Error(w, "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>", http.StatusNotFound)
		default:
			fmt.Fprintf(w, "<Configuration>%s</Configuration>", text)
		}
	}
	switch query := r.URL.Query(); {
	case query.Has("versioning"):
		setting(s.versioning)
	case query.Has("lifecycle"):
		setting(s.lifecycle)
	case query.Has("list-type") && strings.HasPrefix(s.key, query.Get("prefix")):
		fmt.Fprintf(w, "<ListBucketResult><Contents><Key>%s</Key></Contents></ListBucketResult>", s.key)
	case query.Has("list-type"):
		fmt.Fprint(w, "<ListBucketResult></ListBucketResult>")
	case r.Method == http.MethodPut:
		s.key = strings.TrimPrefix(r.URL.Path, "/logs/")
		s.body, _ = io.ReadAll(r.Body)
	case r.URL.Path != "/logs/"+s.key:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusNoContent)
	default:
		w.Header().Set("X-Amz-Version-Id", s.versionID)
		_, _ = w.Write(s.body)
	}
}

func TestCheckWarnsOfKeptVersions(t *testing.T) {
	const (
		on      = "<Status>Enabled</Status>"
		days    = "<NoncurrentDays>7</NoncurrentDays>"
		noRule  = "is versioned, and no lifecycle rule expires"
		unknown = "is versioned, and its lifecycle rules cannot be read"
	)
	rule := func(settings, expiration string) string {
		const form = "<Rule>%s<NoncurrentVersionExpiration>%s</NoncurrentVersionExpiration></Rule>"
		return fmt.Sprintf(form, settings, expiration)
	}
	for name, c := range map[string]struct{ versioning, lifecycle, versionID, want string }{
		"never versioned":       {" ", "none", "", ""},
		"no rules":              {on, "none", "", noRule},
		"suspended":             {"<Status>Suspended</Status>", "none", "", noRule},
		"rule for all":          {on, rule(on+"<Filter></Filter>", days), "", ""},
		"rule for the prefix":   {on, rule(on+"<Filter><Prefix>mine/</Prefix></Filter>", days), "", ""},
		"rule for a part":       {on, rule(on+"<Prefix>mine/index/</Prefix>", days), "", noRule},
		"rule for a tag":        {on, rule(on+"<Filter><Tag><Key>a</Key></Tag></Filter>", days), "", noRule},
		"disabled rule":         {on, rule("<Status>Disabled</Status>", days), "", noRule},
		"rule keeps the newest": {on, rule(on, "<NewerNoncurrentVersions>1</NewerNoncurrentVersions>"), "", noRule},
		"forbidden, versioned":  {"", "", "3HL4kq", unknown},
		"forbidden, plain":      {"", "", "null", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s3 := &versionedServer{versioning: c.versioning, lifecycle: c.lifecycle, versionID: c.versionID}
			srv := httptest.NewServer(s3)
			defer srv.Close()
			code, out, errs := run(t, "check", write(t, fmt.Sprintf(`
common: {path_prefix: %q}
schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {period: 24h}}]}
storage_config:
  object_prefix: mine/
  aws: {endpoint: %q, bucketnames: logs, access_key_id: a, secret_access_key: b, s3forcepathstyle: true}
`, t.TempDir(), srv.URL)))
			require.Equal(t, 0, code, out+errs)
			if c.want == "" {
				require.NotContains(t, out, "versioned, and")
			} else {
				require.Contains(t, out, c.want)
			}
		})
	}
}
