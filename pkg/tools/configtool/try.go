package configtool

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/cache"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/alertmanager"
	"logstore/pkg/shipper"
)

// Result is the result of a connection test.
type Result struct {
	// What is "bucket", "redis" or "alertmanager".
	What string `json:"what"`
	// Where identifies it: the object stores, the caches, the address, without secrets.
	Where string `json:"where"`
	// Steps are in the order of execution; the last is the one that failed, if any.
	Steps []Step `json:"steps,omitempty"`
	Error string `json:"error,omitempty"`
	// Advice is a hint on how to solve the error.
	Advice string `json:"advice,omitempty"`
	// Warnings name settings of the server that work, but do harm.
	Warnings []string `json:"warnings,omitempty"`
}

// Step is a request and its duration.
type Step struct {
	Name         string  `json:"name"`
	Milliseconds float64 `json:"milliseconds"`
}

// String returns a line, and further lines for an error.
func (r *Result) String() string {
	var out strings.Builder
	word := "ok  "
	if r.Error != "" {
		word = "FAIL"
	}
	fmt.Fprintf(&out, "%s %s %s:", word, r.What, r.Where)
	for _, s := range r.Steps {
		fmt.Fprintf(&out, " %s %.1f ms,", s.Name, s.Milliseconds)
	}
	text := strings.TrimSuffix(strings.TrimSuffix(out.String(), ","), ":")
	if r.Error != "" {
		text += "\n     " + r.Error
		if r.Advice != "" {
			text += "\n     " + r.Advice
		}
	}
	for _, warning := range r.Warnings {
		text += "\n     warning: " + warning
	}
	return text
}

func (r *Result) step(name string, took time.Duration) {
	r.Steps = append(r.Steps, Step{Name: name, Milliseconds: float64(took.Microseconds()) / 1000})
}

// fail records an error, if it is not nil.
func (r *Result) fail(err error, advice string) {
	if err != nil {
		r.Error, r.Advice = err.Error(), advice
	}
}

// try tests the servers that a configuration names, one after the other.
func try(ctx context.Context, cfg *config.Config, timeout time.Duration) []Result {
	set, err := componentconfig.New(cfg, componentconfig.ThisHost())
	if err != nil {
		return []Result{{What: "configuration", Where: "settings", Error: err.Error()}}
	}
	defer removeCreated(set.Directories())()
	open, err := bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		return []Result{{What: "bucket", Where: "schema_config", Error: err.Error()}}
	}
	defer open.Close() //nolint:errcheck // nothing is buffered
	out := tryBuckets(ctx, cfg, set, open, timeout)
	if !slices.ContainsFunc(out, func(r Result) bool { return r.Error != "" }) {
		out = append(out, tryPeriods(ctx, set.Periods, open, timeout)...)
	}
	if cfg.Logstore.ReadOnly {
		return out // Such a store uses neither cache servers nor Alertmanagers.
	}
	out = append(out, tryCaches(ctx, cfg, timeout)...)
	return append(out, tryAlertmanagers(ctx, set.Alertmanager, timeout)...)
}

// objectName is the key of the object or value that is written: unique for each run.
func objectName() string {
	b := make([]byte, 8)
	_, _ = rand.Read(b) // never fails
	return ownPrefix + "config-check/" + hex.EncodeToString(b)
}

// bucketUse is an object store and its purpose.
type bucketUse struct {
	name  string
	rules bool
	uses  []string
}

func bucketUses(cfg *config.Config) []bucketUse {
	var out []bucketUse
	add := func(name, use string) {
		if name == "" {
			return
		}
		for i := range out {
			if out[i].name == name {
				if !slices.Contains(out[i].uses, use) {
					out[i].uses = append(out[i].uses, use)
				}
				return
			}
		}
		out = append(out, bucketUse{name: name, uses: []string{use}})
	}
	index := componentconfig.IndexStores(cfg)
	for i, p := range cfg.Schema.Configs {
		add(p.ObjectStore, "chunks")
		add(index[i], "index")
	}
	if cfg.Compactor.RetentionEnabled {
		add(cfg.Compactor.DeleteRequestStore, "delete requests")
	}
	return append(out, bucketUse{name: "rules", rules: true, uses: []string{"rules"}})
}

// tryPeriods looks for logs that schema_config does not cover.
func tryPeriods(ctx context.Context, periods schema.Periods, open *bucketset.Buckets, timeout time.Duration) (out []Result) {
	index, err := open.Index()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	found, err := shipper.FindUncovered(ctx, periods, func(period int) objstore.Bucket { return index[period] })
	if err != nil {
		return []Result{{What: "index", Where: "schema_config", Error: err.Error()}}
	}
	for _, u := range found {
		out = append(out, Result{
			What: "index", Where: "schema_config", Error: "no period covers " + u.String() + ": their logs are not found",
			Advice: "compare index.prefix, index.path_prefix and from of the periods with the names of these tables",
		})
	}
	return out
}

func tryBuckets(ctx context.Context, cfg *config.Config, set *componentconfig.Settings, open *bucketset.Buckets, timeout time.Duration) []Result {
	var out []Result
	for _, use := range bucketUses(cfg) {
		r := Result{What: "bucket", Where: fmt.Sprintf("%s (%s)", use.name, strings.Join(use.uses, ", "))}
		var where config.ObjectStore
		var bucket objstore.Bucket
		var err error
		writable := true
		if use.rules {
			if where, writable, err = cfg.RulerStore(); err == nil {
				bucket, err = open.Rules(where)
			}
		} else {
			bucket, where, err = open.Get(use.name)
		}
		switch {
		case err != nil:
			r.fail(err, "")
		case !writable || cfg.Logstore.ReadOnly:
			r.tryList(ctx, bucket, timeout)
		default:
			r.tryBucket(ctx, bucket, use, where.Prefix, timeout)
		}
		if r.Error == "" {
			r.tryListings(ctx, bucket, listingsOf(cfg, set, use), timeout)
		}
		if r.Error == "" {
			lifecycle := lifecycleCheck{cfg: cfg, set: set, use: use, where: where, bucket: bucket}
			r.Warnings = append(r.Warnings, lifecycle.warnings(ctx, timeout)...)
		}
		if r.Error != "" && r.Advice == "" {
			r.Advice = bucketAdvice(r.Error, where)
		}
		out = append(out, r)
	}
	return out
}

// removeCreated returns a function that removes directories which were missing before and are empty. A check is
// often run as root, and the store could not write to root's directories.
func removeCreated(dirs []string) func() {
	var made []string
	for _, dir := range dirs {
		dir, err := filepath.Abs(dir)
		if err != nil {
			continue
		}
		dir = filepath.Join(dir, path.Dir(objectName()))
		for {
			if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
				break
			}
			made = append(made, dir)
			dir = filepath.Dir(dir)
		}
	}
	slices.SortFunc(made, func(a, b string) int { return len(b) - len(a) }) // subdirectories first
	return func() {
		for _, dir := range made {
			_ = os.Remove(dir) // only if it is empty
		}
	}
}

// tryList lists a bucket that is only read.
func (r *Result) tryList(ctx context.Context, b objstore.Bucket, timeout time.Duration) {
	r.Where += " at " + b.Name()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	start := time.Now()
	err := b.ListDirs(ctx, "", func(string) error { return nil })
	r.step("list", time.Since(start))
	r.fail(err, "")
}

func (r *Result) tryBucket(
	ctx context.Context, b objstore.Bucket, use bucketUse, prefix string, timeout time.Duration,
) {
	r.Where += " at " + b.Name()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	key, body := objectName(), []byte("written by a check of the configuration; it may be deleted")
	type request struct {
		name string
		do   func() error
	}
	requests := []request{
		{"put", func() error { return b.Put(ctx, key, body) }},
		{"get", func() error {
			got, err := b.Get(ctx, key)
			if err == nil && !bytes.Equal(got, body) {
				err = errors.New("the data read back differs from what was written")
			}
			return err
		}},
		{"list", func() error {
			found := false
			err := b.List(ctx, key, func(o objstore.ObjectInfo) error { found = found || o.Key == key; return nil })
			if err == nil && !found {
				err = errors.New("the test object that was written is not listed by the bucket")
			}
			return err
		}},
		{"delete", func() error { return b.Delete(ctx, key) }},
	}
	if !use.rules { // The compactor's lock is beside the index.
		requests = append(requests, request{"put conditionally", func() error {
			has, err := objstore.HasConditionalPut(ctx, b, objectName())
			if err == nil && !has {
				r.Warnings = append(r.Warnings, "the bucket does not support conditional puts: the compactor works, "+
					"but takes longer to get its lock")
			}
			return err
		}})
	}
	for _, s := range requests {
		if s.name == "delete" && !use.rules {
			r.Warnings = versionWarnings(ctx, b, prefix, key)
		}
		start := time.Now()
		err := s.do()
		r.step(s.name, time.Since(start))
		if err != nil {
			r.fail(fmt.Errorf("cannot %s: %w", s.name, err), "")
			return
		}
	}
}

// bucketAdvice returns a hint on how to solve an error of a bucket.
func bucketAdvice(text string, where config.ObjectStore) string {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
	}
	switch {
	case where.Kind == config.KindFilesystem, has("the filesystem store"):
		return strings.Join(strings.Fields("the directory "+where.Directory+" must be writable "+
			"by this user"), " ")
	case has("NoSuchBucket"):
		return "create the bucket, or correct bucketnames"
	case has("bucket does not exist"):
		return "create the bucket, or correct bucket_name"
	case has("ContainerNotFound"):
		return "create the container, or correct container_name"
	case where.Kind == config.KindGCS && has("HTTP 401", "HTTP 403"):
		return "the service account needs the role Storage Object User on the bucket"
	case where.Kind == config.KindGCS && has("credentials"):
		return "set service_account, name its file in GOOGLE_APPLICATION_CREDENTIALS, or give the workload an identity"
	case where.Kind == config.KindAzure && has("AuthenticationFailed"):
		return "check account_key or connection_string; the clock must be right, too"
	case where.Kind == config.KindAzure && has("HTTP 403"):
		return "the identity needs the role Storage Blob Data Contributor on the container"
	case where.Kind == config.KindAzure && has("Azure AD"):
		return "set account_key or connection_string, or give the machine or workload an identity"
	case has("get credentials"):
		return "no credentials for S3: none were found in the configuration, the AWS environment variables and " +
			"files, or the instance metadata service. Set access_key_id and secret_access_key, or give the machine " +
			"or workload a role"
	case has("InvalidAccessKeyId", "SignatureDoesNotMatch"):
		return "check access_key_id and secret_access_key"
	case has("AccessDenied", "Forbidden", "StatusCode: 403"):
		return "the user needs s3:PutObject, s3:GetObject, s3:ListBucket and s3:DeleteObject on the bucket"
	case has("PermanentRedirect", "AuthorizationHeaderMalformed"):
		return "check the region setting"
	case has("no such host"):
		return "check the endpoint setting; if the server does not support virtual-hosted buckets, " +
			"set s3forcepathstyle: true"
	case has("connection refused", "deadline exceeded", "i/o timeout"):
		return "the endpoint is unreachable from this machine: check the endpoint setting and the firewall"
	case has("server gave HTTP response to HTTPS client"):
		return "the server speaks plain HTTP: set insecure: true"
	case has("certificate"):
		return "specify the CA that signed the server's certificate in http_config.ca_file"
	}
	return "check the settings of this object store in storage_config"
}

// tryCaches tests each Redis once, however many caches use it.
func tryCaches(ctx context.Context, cfg *config.Config, timeout time.Duration) []Result {
	names := map[cache.RedisConfig][]string{}
	for _, c := range cfg.Caches() {
		redis := componentconfig.Redis(c.Cache)
		redis.Expiration = 0 // with another expiration it is still the same server
		if redis.Endpoint != "" {
			names[redis] = append(names[redis], c.Path)
		}
	}
	out := []Result{}
	for redis, paths := range names {
		slices.Sort(paths)
		r := Result{What: "redis", Where: strings.Join(paths, ", ")}
		limited, cancel := context.WithTimeout(ctx, timeout)
		err := cache.Probe(limited, redis, objectName(), func(command string, took time.Duration, _ error) { r.step(command, took) })
		cancel()
		r.fail(err, "")
		if err != nil {
			r.Advice = redisAdvice(err.Error())
		}
		out = append(out, r)
	}
	slices.SortFunc(out, func(a, b Result) int { return strings.Compare(a.Where, b.Where) })
	return out
}

func redisAdvice(text string) string {
	switch {
	case strings.Contains(text, "NOAUTH"), strings.Contains(text, "WRONGPASS"), strings.Contains(text, "AUTH"):
		return "check redis.username and redis.password"
	case strings.Contains(text, "NOPERM"):
		return "the user needs permission for the commands SET, GET and DEL"
	case strings.Contains(text, "tls:"), strings.Contains(text, "certificate"), strings.Contains(text, "EOF"):
		return "redis.tls_enabled must match the server's TLS setting"
	case strings.Contains(text, "no such host"), strings.Contains(text, "refused"), strings.Contains(text, "timeout"), strings.Contains(text, "deadline"):
		return "redis.endpoint is unreachable from this machine: check the address and the firewall; the store works " +
			"without Redis, but more slowly"
	}
	return "check the redis block of this cache"
}

func tryAlertmanagers(ctx context.Context, c alertmanager.Config, timeout time.Duration) []Result {
	if len(c.URLs) == 0 {
		return nil
	}
	c.Timeout = timeout
	found, err := alertmanager.Probe(ctx, c)
	if err != nil {
		return []Result{{What: "alertmanager", Where: "ruler.alertmanager_url", Error: err.Error()}}
	}
	var out []Result
	for _, s := range found {
		r := Result{What: "alertmanager", Where: s.Address}
		r.step("status", s.Took)
		if s.Err != nil {
			r.fail(s.Err, "check ruler.alertmanager_url and ruler.alertmanager_client; alerts wait in memory while "+
				"no Alertmanager answers")
		}
		out = append(out, r)
	}
	return out
}
