package cloud

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"logstore/internal/blocks"
)

// S3URL is a parsed URL of the form s3://key:secret@host:port/bucket.
type S3URL struct {
	AccessKeyID, SecretAccessKey string
	// Scheme is http or https if the URL contains it, else empty.
	Scheme string
	// Host is the end point with its port, if any. A dot at the end of the name is kept.
	Host string
	// Region is set instead of Host if the URL names an AWS region in its place.
	Region  string
	Buckets []string
}

// ErrBadS3URL is returned for a URL that cannot be understood. The error's text holds no part of the credentials.
var ErrBadS3URL = errors.New("bad S3 URL")

var (
	awsRegion  = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+)+-[0-9]+$`)
	hostName   = regexp.MustCompile(`^[A-Za-z0-9_-]{1,63}(\.[A-Za-z0-9_-]{1,63})*\.?$`)
	bucketName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$`)
)

// ParseS3URL parses
//
//	s3://[key:secret@]host[:port][/bucket]      an end point
//	s3://[key:secret@]region[/bucket]           AWS in that region
//	s3://[key:secret@][/bucket]                 other settings say where
//
// Real configurations paste the secret as it is, so this is no parser of RFC 3986: the part before the last @ is the
// credentials, and all but the first colon and everything after it, slashes too, is the secret. Percent signs are
// decoded if each begins an escape; a plus stays a plus. The host may be an http or https URL, and several buckets may
// be joined by commas.
func ParseS3URL(raw string) (S3URL, error) {
	var u S3URL
	rest, scheme, err := cutScheme(raw)
	if err != nil {
		return u, err
	}
	u.Scheme = scheme
	if at := strings.LastIndexByte(rest, '@'); at >= 0 {
		if u.AccessKeyID, u.SecretAccessKey, err = parseCredentials(rest[:at]); err != nil {
			return u, err
		}
		rest = rest[at+1:]
		if after, ok := strings.CutPrefix(rest, "http://"); ok {
			rest, u.Scheme = after, "http"
		} else if after, ok := strings.CutPrefix(rest, "https://"); ok {
			rest, u.Scheme = after, "https"
		}
	}
	host, path, _ := strings.Cut(rest, "/")
	omitsHost := host == "" && u.Scheme == ""
	if err := checkHost(host); err != nil && !omitsHost {
		return u, fmt.Errorf("%w: %w", ErrBadS3URL, err)
	}
	if awsRegion.MatchString(host) {
		u.Region = host
	} else {
		u.Host = host
	}
	u.Buckets = blocks.ParseList(strings.TrimSuffix(path, "/"))
	if err := checkBuckets(u.Buckets); err != nil {
		return u, fmt.Errorf("%w: %w", ErrBadS3URL, err)
	}
	return u, nil
}

func cutScheme(raw string) (rest, scheme string, err error) {
	name, rest, ok := strings.Cut(strings.TrimSpace(raw), "://")
	switch {
	case !ok:
		return "", "", fmt.Errorf("%w: it must begin with s3://", ErrBadS3URL)
	case strings.EqualFold(name, "s3"):
		return rest, "", nil
	case strings.EqualFold(name, "http"), strings.EqualFold(name, "https"):
		return rest, strings.ToLower(name), nil
	}
	// The text before :// may be a secret, so it is not repeated.
	return "", "", fmt.Errorf("%w: its scheme must be s3", ErrBadS3URL)
}

func parseCredentials(userinfo string) (key, secret string, err error) {
	key, secret, ok := strings.Cut(userinfo, ":")
	key, secret = decodePercent(key), decodePercent(secret)
	switch {
	case key == "" && secret == "":
		return "", "", nil // Both came from unset variables: the default chain is meant.
	case !ok || secret == "":
		return "", "", fmt.Errorf("%w: it has an access key, but no secret after a colon", ErrBadS3URL)
	case key == "":
		return "", "", fmt.Errorf("%w: it has a secret, but no access key", ErrBadS3URL)
	}
	return key, secret, nil
}

// decodePercent decodes the escapes of s, or returns it as it is if some percent sign begins none: then it was not
// encoded.
func decodePercent(s string) string {
	decoded, err := url.PathUnescape(s)
	if err != nil {
		return s
	}
	return decoded
}

// checkHost checks a host with or without a port. Its errors do not repeat the text: in a URL where something was
// forgotten, part of the secret may stand in the host's place.
func checkHost(hostport string) error {
	if hostport == "" {
		return errors.New("it contains no host and no region")
	}
	host := hostport
	if inner, ok := strings.CutPrefix(hostport, "["); ok && strings.HasSuffix(inner, "]") {
		return checkIPv6(strings.TrimSuffix(inner, "]"))
	}
	if strings.Contains(hostport, ":") {
		name, port, err := net.SplitHostPort(hostport)
		if err != nil {
			return errors.New("the host must be a name with at most one colon, before the port")
		}
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return errors.New("the port after the host must be a number from 1 to 65535")
		}
		if host = name; strings.HasPrefix(hostport, "[") {
			return checkIPv6(name)
		}
	}
	if len(host) > 255 || !hostName.MatchString(host) {
		return errors.New("the host must consist of letters, digits, hyphens, underscores and dots")
	}
	return nil
}

func checkIPv6(text string) error {
	if ip, err := netip.ParseAddr(text); err != nil || !ip.Is6() {
		return errors.New("the text in brackets must be an IPv6 address")
	}
	return nil
}

// checkBuckets does not repeat the names either.
func checkBuckets(names []string) error {
	for _, name := range names {
		if !bucketName.MatchString(name) {
			return errors.New("the bucket's name must consist of letters, digits, dots and hyphens")
		}
	}
	return nil
}
