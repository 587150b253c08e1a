package configtool

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// checkLifecycle checks a configuration on a bucket with a lifecycle rule, and returns the warnings about that rule.
// The bucket has an object of another program in backups/. settings continue the block storage_config.
func checkLifecycle(t *testing.T, rule, settings string) (warnings string) {
	s3 := &versionedServer{versioning: " "}
	if rule != "" {
		s3.lifecycle = "<Rule><ID>tidy</ID>" + rule + "</Rule>"
	}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("prefix") == "backups/" {
			fmt.Fprint(w, "<ListBucketResult><Contents><Key>backups/db.tar</Key></Contents></ListBucketResult>")
			return
		}
		s3.ServeHTTP(w, r)
	}))
	defer srv.Close()

	bucket := fmt.Sprintf("{endpoint: %q, bucketnames: logs, access_key_id: a, secret_access_key: b}", srv.URL)
	text := fmt.Sprintf("common: {path_prefix: %q}\nstorage_config:\n  aws: BUCKET\n%s\n", t.TempDir(), settings)
	if !strings.Contains(settings, "schema_config") {
		text += "schema_config: {configs: [" + period("2024-01-01", "s3") + "]}"
	}
	code, out, errs := run(t, "check", write(t, strings.ReplaceAll(text, "BUCKET", bucket)))
	require.Zero(t, code, out+errs)
	for line := range strings.Lines(out) {
		if strings.Contains(line, "lifecycle rule") {
			require.Contains(t, line, `warning: the lifecycle rule "tidy" of s3 `+srv.URL+"/logs ")
			warnings += line
		}
	}
	return warnings
}

func period(from, store string) string {
	const form = "{from: %s, store: tsdb, object_store: %s, schema: v13, index: {prefix: index_, period: 24h}}"
	return fmt.Sprintf(form, from, store)
}

func TestCheckWarnsOfLifecycleRules(t *testing.T) {
	const (
		on      = "<Status>Enabled</Status>"
		month   = "<Expiration><Days>30</Days></Expiration>"
		tag     = "<Tag><Key>a</Key><Value>b</Value></Tag>"
		state   = "needs its state in "
		forEver = "keeps chunks forever"
		single  = "auth_enabled: false\n"
		several = "auth_enabled: true\n"
	)
	below := func(prefix string) string { return on + "<Filter><Prefix>" + prefix + "</Prefix></Filter>" }
	and := func(conditions string) string {
		return on + "<Filter><And><Prefix>fake/</Prefix>" + conditions + "</And></Filter>"
	}
	move := func(class string) string {
		return "<Transition><Days>7</Days><StorageClass>" + class + "</StorageClass></Transition>"
	}
	keep := func(limits string) string {
		return "compactor: {retention_enabled: true}\nlimits_config: {retention_period: " + limits + "}\n"
	}
	periods := func(old, from, current string) string {
		return "schema_config: {configs: [" + period("2024-01-01", old) + ", " + period(from, current) + "]}\n"
	}
	short, long := single+keep("21d"), single+keep("90d")
	prefixed := "  object_prefix: mine/\n" + long
	stream := single + keep(`21d, retention_stream: [{selector: '{app="audit"}', period: 90d}]`)
	overrides := write(t, "overrides: {acme: {retention_period: 90d}}")
	tenants := several + keep("21d") + fmt.Sprintf("runtime_config: {file: %q}", overrides)
	rules := short + "ruler: {storage: {type: s3, s3: BUCKET}}\n" +
		"schema_config: {configs: [" + period("2024-01-01", "filesystem") + "]}"

	for name, c := range map[string]struct{ rule, settings, want string }{
		"everything":          {below("") + month, short, "removes objects after 30d: the store " + state},
		"no filter":           {on + month, short, state},
		"older form":          {on + "<Prefix>__log</Prefix>" + month, short, state + "__logstore__/ "},
		"delete requests":     {below("index/") + month, short, state + "index/delete_requests/ "},
		"quarantine":          {below("__logstore__/compactor/damaged/") + month, tenants, ""},
		"bucket of rules":     {below("rules/") + month, rules, state + "rules/ "},
		"no chunks there":     {below("fake/") + move("GLACIER"), rules, ""},
		"unreadable":          {"", single, ""},
		"disabled":            {"<Status>Disabled</Status>" + month, single, ""},
		"tag":                 {on + "<Filter>" + tag + "</Filter>" + month, single, ""},
		"prefix and tag":      {and(tag) + month, single, ""},
		"prefix and size":     {and("<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan>") + month, single, forEver},
		"safe prefix in and":  {and("<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan>") + month, short, ""},
		"after the retention": {below("fake/") + month, short, ""},
		"before it":           {below("fake/") + month, long, "keeps chunks for 90d"},
		"no retention":        {below("fake/") + month, single, forEver},
		"retention is off":    {below("fake/") + month, single + "limits_config: {retention_period: 21d}", forEver},
		"stream":              {below("fake/") + month, stream, "keeps chunks for 90d"},
		"tenant":              {below("acme/") + month, tenants, "keeps chunks for 90d"},
		"part of a name":      {below("ac") + month, tenants, "keeps chunks for 90d"},
		"other tenant":        {below("ac/") + month, tenants, ""},
		"any tenant":          {below("shop/") + month, several, forEver},
		"no such tenant":      {below("shop/") + month, single, ""},
		"other program":       {below("backups/") + month, several, ""},
		"index files":         {below("index/index_") + month, tenants, "keeps index files for 90d"},
		"old index files":     {below("index/index_") + month, short, ""},
		"storage prefix":      {below("mine/fake/") + month, prefixed, "keeps chunks for 90d"},
		"part of the prefix":  {below("mi") + month, prefixed, state},
		"beside the prefix":   {below("fake/") + month, prefixed, ""},
		"old period":          {below("fake/") + month, single + periods("s3", "2024-02-01", "filesystem"), forEver},
		"expired period":      {below("fake/") + month, long + periods("s3", "2024-02-01", "filesystem"), ""},
		"archive":             {below("fake/") + move("DEEP_ARCHIVE"), short, "to DEEP_ARCHIVE, where they cannot"},
		"colder class":        {below("") + move("GLACIER_IR") + move("STANDARD_IA"), single, ""},
		"date": {
			below("fake/") + "<Expiration><Date>2040-01-01T00:00:00Z</Date></Expiration>", short, "from 2040-01-01 on",
		},
		"delete markers": {
			on + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", single, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if warnings := checkLifecycle(t, c.rule, c.settings); c.want == "" {
				require.Empty(t, warnings)
			} else {
				require.Contains(t, warnings, c.want)
			}
		})
	}
}
