package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// withoutAWSEnvironment hides the credentials of the machine from a test, and returns a directory for AWS's files.
func withoutAWSEnvironment(t *testing.T) string {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	dir := t.TempDir()
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "credentials"))
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	return dir
}

func withoutKeys(cfg *S3Config) { cfg.AccessKeyID, cfg.SecretAccessKey = "", "" }

// TestS3KeysRotateUnderManyRequests replaces the keys of each source while requests of all kinds are under way.
func TestS3KeysRotateUnderManyRequests(t *testing.T) {
	const (
		fields = `"AccessKeyId":"KEY","SecretAccessKey":"s","Expiration":"2100-01-01T00:00:00Z"`
		role   = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>KEY</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult>
</AssumeRoleWithWebIdentityResponse>`
	)
	// The keys are in the file "keys", which the issuer also serves. FILE and ISSUER stand for the two.
	for name, source := range map[string]struct {
		keys   string
		config string
		env    map[string]string
	}{
		"file": {
			keys: "[default]\naws_access_key_id=KEY\naws_secret_access_key=s\n",
			env:  map[string]string{"AWS_SHARED_CREDENTIALS_FILE": "FILE"},
		},
		"web identity": {
			keys: role,
			env: map[string]string{
				"AWS_ROLE_ARN":                "arn:aws:iam::1:role/x",
				"AWS_WEB_IDENTITY_TOKEN_FILE": "FILE",
				"AWS_ENDPOINT_URL_STS":        "ISSUER",
			},
		},
		"container": {
			keys: `{"Token":"t",` + fields + `}`,
			env:  map[string]string{"AWS_CONTAINER_CREDENTIALS_FULL_URI": "ISSUER"},
		},
		"process": {
			keys:   `{"Version":1,` + fields + `}`,
			config: "[default]\ncredential_process=cat FILE\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := withoutAWSEnvironment(t)
			file := filepath.Join(dir, "keys")
			issue := func(key string) {
				assert.NoError(t, os.WriteFile(file, []byte(strings.ReplaceAll(source.keys, "KEY", key)), 0o600))
			}
			var issued atomic.Int64
			issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				issued.Add(1)
				w.Header().Set("Connection", "close")
				http.ServeFile(w, r, file)
			}))
			defer issuer.Close()
			places := strings.NewReplacer("FILE", file, "ISSUER", issuer.URL)
			for name, value := range source.env {
				t.Setenv(name, places.Replace(value))
			}
			require.NoError(t, os.WriteFile(filepath.Join(dir, "config"), []byte(places.Replace(source.config)), 0o600))
			issue("FIRST")

			rotateUnderRequests(t, func() { issue("SECOND") })
			require.LessOrEqual(t, issued.Load(), int64(2), "all requests share one renewal")
		})
	}
}

// rotateUnderRequests holds requests with the key FIRST until all have arrived. Then it calls rotate and refuses them.
func rotateUnderRequests(t *testing.T, rotate func()) {
	refusals := map[string]int{"ExpiredToken": 400, "InvalidToken": 400, "InvalidAccessKeyId": 403}
	ctx := t.Context()
	requests := []func(b objstore.Bucket, key string) error{
		func(b objstore.Bucket, key string) error { return b.Put(ctx, key, []byte("body")) },
		func(b objstore.Bucket, key string) error { return b.Create(ctx, key, []byte("body")) },
		func(b objstore.Bucket, key string) error { _, err := b.Get(ctx, key); return err },
		func(b objstore.Bucket, key string) error { _, err := b.Stat(ctx, key); return err },
		func(b objstore.Bucket, key string) error { return b.Delete(ctx, key) },
		func(b objstore.Bucket, key string) error {
			return b.List(ctx, key, func(objstore.ObjectInfo) error { return nil })
		},
	}
	var arrived atomic.Int64
	rotated := make(chan struct{})
	b := odd(t, withoutKeys, func(w http.ResponseWriter, r *http.Request) {
		assert.False(t, r.URL.Query().Has("prefix") && !r.URL.Query().Has("list-type"), "a listing of version 1")
		if strings.Contains(r.Header.Get("Authorization"), "Credential=SECOND/") {
			if r.URL.Query().Has("list-type") {
				_, _ = w.Write([]byte("<ListBucketResult/>"))
			}
			return
		}
		if arrived.Add(1) == int64(len(refusals)*len(requests)) {
			rotate()
			close(rotated)
		}
		<-rotated
		for code, status := range refusals {
			if strings.Contains(r.URL.String(), code) {
				http.Error(w, "<Error><Code>"+code+"</Code></Error>", status)
			}
		}
	})

	var running sync.WaitGroup
	for code := range refusals {
		for _, request := range requests {
			running.Go(func() { assert.NoError(t, request(b, code)) })
		}
	}
	running.Wait()
}

// Keys that cannot change are refused once.
func TestS3FixedKeysAreNotRetried(t *testing.T) {
	withoutAWSEnvironment(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for _, change := range []func(*S3Config){nil, withoutKeys} {
		var asked atomic.Int64
		b := odd(t, change, func(w http.ResponseWriter, _ *http.Request) {
			asked.Add(1)
			http.Error(w, "<Error><Code>InvalidAccessKeyId</Code></Error>", http.StatusForbidden)
		})
		require.ErrorContains(t, b.Put(t.Context(), "k", nil), "InvalidAccessKeyId")
		require.EqualValues(t, 1, asked.Load())
	}
}

func TestS3CredentialProcessKeepsItsSecret(t *testing.T) {
	const config = "[default]\ncredential_process=echo S3CR3T\n"
	require.NoError(t, os.WriteFile(filepath.Join(withoutAWSEnvironment(t), "config"), []byte(config), 0o600))
	err := odd(t, withoutKeys, func(http.ResponseWriter, *http.Request) {}).Put(t.Context(), "k", nil)
	require.ErrorContains(t, err, "credential_process")
	require.NotContains(t, err.Error(), "S3CR3T")
}

// An issuer that is slow, and down for the first minutes of each renewal, neither delays nor fails a request.
func TestS3CredentialsAreRenewedAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var issued, warnings atomic.Int64
		var expires time.Time
		c := &s3Credentials{
			found:  func(string) {},
			failed: func(error) { warnings.Add(1) },
			load: func(context.Context) (aws.Credentials, error) {
				time.Sleep(3 * time.Second)
				if time.Until(expires) > 2*time.Minute {
					return aws.Credentials{}, errors.New("the issuer is down")
				}
				expires = time.Now().Add(time.Hour)
				key := fmt.Sprint(issued.Add(1))
				return aws.Credentials{AccessKeyID: key, SecretAccessKey: "s", CanExpire: true, Expires: expires}, nil
			},
		}
		_, err := c.Retrieve(t.Context())
		require.NoError(t, err)
		for end := time.Now().Add(150 * time.Minute); time.Now().Before(end); time.Sleep(time.Second) {
			asked := time.Now()
			got, err := c.Retrieve(t.Context())
			require.NoError(t, err)
			require.Zero(t, time.Since(asked))
			require.Greater(t, time.Until(got.Expires), time.Minute)
		}
		require.EqualValues(t, 3, issued.Load())
		require.EqualValues(t, 2, warnings.Load())

		time.Sleep(2 * time.Hour)
		got, err := c.Retrieve(t.Context())
		require.NoError(t, err)
		require.False(t, got.Expired(), "after a pause, a request waits for new credentials")
	})
}

// S3 refuses the old keys some seconds before the new ones are in the file.
func TestS3RetriesOutlastLateKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		written, loads := time.Now().Add(3500*time.Millisecond), 0
		c := &s3Credentials{
			found: func(string) {},
			load: func(context.Context) (aws.Credentials, error) {
				loads++
				return aws.Credentials{AccessKeyID: fmt.Sprint(time.Now().After(written)), SecretAccessKey: "s"}, nil
			},
		}
		for range objstore.DefaultBackoffConfig().MaxRetries {
			got, err := c.Retrieve(t.Context())
			require.NoError(t, err)
			if got.AccessKeyID == "true" {
				require.Equal(t, 5, loads, "one load a second")
				return
			}
			sent := http.Header{"Authorization": {"Credential=false/"}}
			require.False(t, c.renew(t.Context(), &objstore.RequestError{Status: 403, Code: "AccessDenied"}, sent))
			require.True(t, c.renew(t.Context(), &objstore.RequestError{Status: 400, Code: "ExpiredToken"}, sent))
		}
		t.Fatal("no attempt has the new keys")
	})
}
