package cloud

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// odd starts a server and returns a client for its bucket b. change may be nil.
func odd(t *testing.T, change func(cfg *S3Config), answer http.HandlerFunc) objstore.Bucket {
	t.Helper()
	server := httptest.NewServer(answer)
	t.Cleanup(server.Close)
	cfg := DefaultS3Config()
	cfg.Endpoint, cfg.BucketNames, cfg.Region = server.URL, []string{"b"}, "us-east-1"
	cfg.AccessKeyID, cfg.SecretAccessKey = "key", "secret"
	cfg.Backoff = objstore.BackoffConfig{MinPeriod: time.Millisecond, MaxPeriod: time.Millisecond, MaxRetries: 2}
	if change != nil {
		change(&cfg)
	}
	b, err := NewS3(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	require.NoError(t, objstore.EachInner(b, func(inner objstore.Bucket) error {
		// All host names lead to this server.
		inner.(remoteBucket).remoteClient.(*s3Bucket).DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", server.Listener.Addr().String())
		}
		return nil
	}))
	return b
}

// TestSignedHeaders checks that requests sign no header that a proxy may change. Each object has a checksum that buckets
// with Object Lock accept, and the type of its encryption.
func TestSignedHeaders(t *testing.T) {
	t.Parallel()
	for _, endpoint := range []string{"", "http://my_minio:9000", "http://[::1]:9000", "[::1]", "minio_1.storage_net"} {
		asked := 0
		b := odd(t, func(cfg *S3Config) {
			if endpoint != "" {
				cfg.Endpoint, cfg.Insecure = endpoint, true
			}
			cfg.SSE = S3SSEConfig{Type: SSEKMS, KMSKeyID: "id"}
		}, func(w http.ResponseWriter, r *http.Request) {
			asked++
			_, rest, _ := strings.Cut(r.Header.Get("Authorization"), "SignedHeaders=")
			signed, _, _ := strings.Cut(rest, ",")
			for name := range strings.SplitSeq(signed, ";") {
				if name != "host" && name != "content-type" && !strings.HasPrefix(name, "x-amz-") {
					t.Errorf("%s signs %s", r.Method, name)
				}
			}
			if put := r.Method == http.MethodPut; put != strings.Contains(signed, "x-amz-server-side-encryption") || put != (r.Header.Get("Content-MD5") != "") {
				t.Errorf("%s has the headers %v", r.Method, r.Header)
			}
			_, _ = io.Copy(io.Discard, r.Body)
		})
		require.NoError(t, b.Put(t.Context(), "k", []byte("x")), endpoint)
		_, err := b.Get(t.Context(), "k")
		require.NoError(t, err)
		require.Equal(t, 2, asked)
	}
}

// TestListings reads listings of servers that deviate from AWS.
func TestListings(t *testing.T) {
	t.Parallel()
	keys := []string{"p/a=/1 +", "p/b/1", "p/b/2", "p/b/3", "p/b0/1", "p/c"}
	for _, encoded := range []bool{false, true} {
		for _, refuses := range []bool{false, true} {
			b := odd(t, nil, func(w http.ResponseWriter, r *http.Request) {
				q := r.URL.Query()
				if refuses && q.Has("list-type") {
					w.WriteHeader(http.StatusNotImplemented)
					return
				}
				text := func(key string) string {
					if encoded {
						return strings.NewReplacer("=", "%3D", " ", "+", "+", "%2B").Replace(key)
					}
					return key
				}
				body, count, last := "", 0, ""
				for _, key := range keys {
					dir, isDir := nextDir(key, q.Get("prefix"))
					if key <= q.Get("marker") || last != "" && dir == last {
						continue
					}
					if count++; count > 2 {
						break
					}
					if q.Get("delimiter") != "" && isDir {
						last = dir
						body += "<CommonPrefixes><Prefix>" + text(dir) + "</Prefix></CommonPrefixes>"
						continue
					}
					body += "<Contents><Key>" + text(key) + "</Key><Size>1</Size></Contents>"
				}
				if encoded {
					body += "<EncodingType>url</EncodingType>"
				}
				_, _ = fmt.Fprintf(w, "<ListBucketResult><IsTruncated>%t</IsTruncated>%s</ListBucketResult>", count > 2, body)
			})
			var got, dirs []string
			require.NoError(t, b.List(t.Context(), "p/", func(o objstore.ObjectInfo) error { got = append(got, o.Key); return nil }))
			require.Equal(t, keys, got)
			require.NoError(t, b.ListDirs(t.Context(), "p/", func(dir string) error { dirs = append(dirs, dir); return nil }))
			require.Equal(t, []string{"p/a=/", "p/b/", "p/b0/"}, dirs)
		}
	}
}

// TestListingWithControlCharacters lists keys that S3 writes as references which XML 1.0 forbids, unless the client asks
// for encoded keys. Other pages are not requested in that way, since not all servers encode keys correctly.
func TestListingWithControlCharacters(t *testing.T) {
	t.Parallel()
	keys := []string{"p/a+ %41/1", "p/b\x10+ %41/1", "p/c/1"}
	for _, version := range []int{1, 2} {
		b := odd(t, nil, func(w http.ResponseWriter, r *http.Request) {
			q := r.URL.Query()
			if version == 1 && q.Has("list-type") {
				w.WriteHeader(http.StatusNotImplemented)
				return
			}
			i := slices.IndexFunc(keys, func(key string) bool { return key > q.Get("marker") })
			i, _ = strconv.Atoi(cmp.Or(q.Get("continuation-token"), strconv.Itoa(i)))
			name, format := keys[i], "<Contents><Key>%s</Key></Contents>"
			if q.Has("delimiter") {
				name, format = strings.TrimSuffix(name, "1"), "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>"
			}
			body := fmt.Sprintf(format, strings.ReplaceAll(name, "\x10", "&#x10;"))
			if q.Get("encoding-type") == "url" {
				assert.Contains(t, name, "\x10")
				body = fmt.Sprintf(format, url.QueryEscape(name)) + "<EncodingType>url</EncodingType>"
			}
			_, _ = fmt.Fprintf(w, "<ListBucketResult><IsTruncated>%t</IsTruncated>%s"+
				"<NextContinuationToken>%d</NextContinuationToken></ListBucketResult>", i+1 < len(keys), body, i+1)
		})
		var got, dirs []string
		require.NoError(t, b.List(t.Context(), "p/", func(o objstore.ObjectInfo) error { got = append(got, o.Key); return nil }))
		require.Equal(t, keys, got)
		require.NoError(t, b.ListDirs(t.Context(), "p/", func(dir string) error { dirs = append(dirs, dir+"1"); return nil }))
		require.Equal(t, keys, dirs)
	}
}

// A page that was cut off is requested again with encoded keys, but a server that does not confirm that is not believed.
func TestListingWithUndeclaredEncoding(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	b := odd(t, nil, func(w http.ResponseWriter, r *http.Request) {
		body := "<ListBucketResult><Contents><Key>a:b</Key></Contents></ListBucketResult>"
		if r.URL.Query().Has("encoding-type") {
			body = strings.ReplaceAll(body, ":", "%3A")
		}
		if requests.Add(1) == 1 {
			body = body[:35]
		}
		_, _ = io.WriteString(w, body)
	})
	var got []string
	require.NoError(t, b.List(t.Context(), "", func(o objstore.ObjectInfo) error { got = append(got, o.Key); return nil }))
	require.Equal(t, []string{"a:b"}, got)
}

// TestOtherRegion uses a bucket that is in another region than the configured one.
func TestOtherRegion(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusBadRequest} {
		b := odd(t, nil, func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.Header.Get("Authorization"), "/eu-west-3/s3/") {
				return
			}
			if status != http.StatusBadRequest {
				w.Header().Set("X-Amz-Bucket-Region", "eu-west-3")
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "<Error><Code>AuthorizationHeaderMalformed</Code><Message>the region 'us-east-1' is wrong; expecting 'eu-west-3'</Message></Error>")
		})
		require.NoError(t, b.Put(t.Context(), "k", []byte("x")), status)
		_, err := b.Stat(t.Context(), "k")
		require.NoError(t, err)
	}
}

// TestExchangedCredentials changes the credentials file while the store is in use.
func TestExchangedCredentials(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	write := func(key string) {
		require.NoError(t, os.WriteFile(file, []byte("[default]\naws_access_key_id = "+key+"\naws_secret_access_key = s\naws_session_token = t\n"), 0o600))
	}
	write("first")
	for name, value := range map[string]string{
		"AWS_SHARED_CREDENTIALS_FILE": file, "AWS_CONFIG_FILE": file + "-none", "AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_PROFILE": "",
	} {
		t.Setenv(name, value)
	}
	valid := "first"
	b := odd(t, func(cfg *S3Config) { cfg.AccessKeyID, cfg.SecretAccessKey = "", "" }, func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential="+valid+"/") {
			w.WriteHeader(http.StatusForbidden)
			_, _ = io.WriteString(w, "<Error><Code>ExpiredToken</Code></Error>")
		}
	})
	require.NoError(t, b.Put(t.Context(), "k", nil))
	valid = "second"
	write("second")
	require.NoError(t, b.Put(t.Context(), "k", nil))
}

// TestClockOff checks that the clock skew is determined from a response.
func TestClockOff(t *testing.T) {
	t.Parallel()
	b := odd(t, nil, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Date", time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat))
	})
	_, ok := objstore.ClockSkew(objstore.Prefixed(b, "p/"))
	require.False(t, ok)
	_, err := b.Stat(t.Context(), "k")
	require.NoError(t, err)
	off, ok := objstore.ClockSkew(objstore.Prefixed(b, "p/"))
	require.True(t, ok)
	require.InDelta(t, time.Hour, off, float64(time.Minute))
}

// TestConflictIsNoVerdict creates an object while another request for its key is in progress: the server does not know yet
// which one succeeds, and expects a retry.
func TestConflictIsNoVerdict(t *testing.T) {
	t.Parallel()
	refuse := func(w http.ResponseWriter, status int, code string) {
		w.WriteHeader(status)
		_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	}
	for _, last := range []int{http.StatusOK, http.StatusPreconditionFailed} {
		asked := 0
		b := odd(t, nil, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if asked++; asked <= 2 {
				refuse(w, http.StatusConflict, "ConditionalRequestConflict")
			} else if last != http.StatusOK {
				refuse(w, last, "PreconditionFailed")
			}
		})
		err := b.Create(t.Context(), "k", []byte("x"))
		if last == http.StatusOK {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, objstore.ErrExists)
		}
		require.Equal(t, 3, asked)
	}
	b := odd(t, nil, func(w http.ResponseWriter, _ *http.Request) { refuse(w, http.StatusConflict, "FileAlreadyExists") })
	require.ErrorIs(t, b.Create(t.Context(), "k", []byte("x")), objstore.ErrExists)
}

// nextDir returns key up to and with the first slash after prefix.
func nextDir(key, prefix string) (dir string, ok bool) {
	rest, ok := strings.CutPrefix(key, prefix)
	name, _, found := strings.Cut(rest, "/")
	if !ok || !found {
		return "", false
	}
	return prefix + name + "/", true
}
