package redact

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestURL(t *testing.T) {
	f := func(in, want string) {
		t.Helper()
		require.Equal(t, want, URL(in))
	}
	f("", "")
	f("http://host:1/path", "http://host:1/path")
	f("s3://key:se/cr@et@minio.:9000/bucket", "s3://<redacted>@minio.:9000/bucket")
	f("user:pass@host:6379", "<redacted>@host:6379")
	f("http://token@host/", "http://<redacted>@host/")
	f("redis://h/0?password=abc&db=1", "redis://h/0?password=<redacted>&db=<redacted>")
	f("http://h/hook?abcdef", "http://h/hook?<redacted>")
	f("http://h/hook?t=a,b=c", "http://h/hook?t=<redacted>")
	f("http://h/hook?empty=", "http://h/hook?empty=")
	f("http://h/hook#abcdef", "http://h/hook#<redacted>")
	f("http://a/?mail=x@y&t=hush", "http://<redacted>@y&t=<redacted>")
	f("http://u:hush@a,http://v:hush@b/?t=hush", "http://<redacted>@b/?t=<redacted>")
}

func TestText(t *testing.T) {
	f := func(in, want string) {
		t.Helper()
		require.Equal(t, want, Text(in))
	}
	f("no address?", "no address?")
	f("is it so? yes", "is it so? yes")
	f(`Post "http://u:hush@h/x?t=hush": connection refused`, `Post "http://<redacted>@h/x?t=<redacted>": connection refused`)
	f("see https://h/x?t=hush: it failed", "see https://h/x?t=<redacted>: it failed")
	f("two: http://h/?t=hush http://g/?u=hush.", "two: http://h/?t=<redacted> http://g/?u=<redacted>.")
	f("404: no handler for /api/x?t=hush&u=hush", "404: no handler for /api/x?t=<redacted>&u=<redacted>")
	f("Cannot POST /hook?t=hush", "Cannot POST /hook?t=<redacted>")

	// The store's own advice has no secret, but a request that resembles it may.
	f("a (if it is gone, POST /ring?forget=loki-3), b", "a (if it is gone, POST /ring?forget=loki-3), b")
	f("forgotten (POST /ring?forget): late", "forgotten (POST /ring?forget): late")
	f("POST /ring?forget=a&t=hush", "POST /ring?forget=<redacted>&t=<redacted>")
	f("POST http://h/ring?forget=hush", "POST http://h/ring?forget=<redacted>")
}

func TestError(t *testing.T) {
	require.NoError(t, Error(nil))
	plain := errors.New("plain")
	require.Same(t, plain, Error(plain))
	inner := &url.Error{Op: "Get", URL: "http://h/?t=hush", Err: context.DeadlineExceeded}
	err := fmt.Errorf("cannot ask: %w", Error(fmt.Errorf("twice: %w", inner)))
	require.Equal(t, `cannot ask: twice: Get "http://h/?t=<redacted>": context deadline exceeded`, err.Error())
	require.ErrorIs(t, err, context.DeadlineExceeded)
	var found *url.Error
	require.ErrorAs(t, err, &found)
	require.True(t, found.Timeout())
}

func FuzzURL(f *testing.F) {
	f.Add("hush", "x")
	f.Add("a@b/c?d", "&")
	f.Fuzz(func(t *testing.T, secret, other string) {
		secret = "S3CR3T" + url.QueryEscape(secret) + "T0K3N"
		for _, raw := range []string{
			"http://" + secret + "@host/p", "http://user:" + secret + "@host/p?x=" + url.QueryEscape(other),
			"http://host/p?t=" + secret, "http://host/p?" + secret, "http://host/p?a=" + url.QueryEscape(other) + "&t=" + secret + "&b=c",
		} {
			for _, shown := range []string{URL(raw), Text(raw), Text(`Post "` + raw + `": refused`)} {
				if strings.Contains(shown, "S3CR3T") || strings.Contains(shown, "T0K3N") {
					t.Fatalf("%q is shown as %q", raw, shown)
				}
			}
		}
	})
}
