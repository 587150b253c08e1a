package bucketset

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
	"logstore/pkg/objstore/objstoretest"
)

// periodsIn returns a schema_config with a period for each store.
func periodsIn(stores ...string) string {
	const rest = ", store: tsdb, schema: v13, index: {period: 24h}}"
	var periods []string
	for i, name := range stores {
		from := time.Date(2024, 1, 1+i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		periods = append(periods, "{from: "+from+", object_store: "+name+rest)
	}
	return "schema_config: {configs: [" + strings.Join(periods, ", ") + "]}\n"
}

// The first place of each kind is where Loki and earlier releases look.
func TestPlacesOfState(t *testing.T) {
	const (
		aws    = "storage_config: {aws: {bucketnames: logs}}\n"
		common = "common: {storage: {s3: {bucketnames: logs}}}\n"
	)
	for name, c := range map[string]struct{ text, deletes, index, rules, alerts string }{
		"a directory":           {periodsIn("filesystem"), "chunks", "chunks", "rules", "rules-temp"},
		"two names, one bucket": {common + periodsIn("aws", "s3"), "logs", "logs", "logs rules", "logs rules-temp"},
		"S3 was added": {
			aws + periodsIn("filesystem", "s3"), "logs chunks", "logs chunks", "rules logs", "logs rules-temp",
		},
		"the rules move, too": {
			common + periodsIn("filesystem", "s3"), "logs chunks", "logs chunks", "logs rules", "logs rules-temp",
		},
		"a bucket for rules": {
			"ruler: {storage: {type: s3, s3: {bucketnames: own}}}\n" + periodsIn("s3", "gcs") +
				"storage_config: {aws: {bucketnames: logs}, gcs: {bucket_name: g}}",
			"g logs", "g logs", "own g logs rules", "own g logs rules-temp",
		},
		"rule files and a store for requests": {
			aws + periodsIn("filesystem") + "ruler: {storage: {type: local}}\ncompactor: {delete_request_store: s3}",
			"logs chunks", "chunks", "", "rules-temp",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			at, err := placesOfState(openBuckets(t, c.text).cfg)
			require.NoError(t, err)
			names := func(all []place) string {
				var out []string
				for _, p := range distinct(all) {
					_, directory := filepath.Split(p.where.Directory)
					out = append(out, directory+p.where.S3.BucketNames+p.where.GCS.BucketName)
				}
				return strings.Join(out, " ")
			}
			require.Equal(t, []string{c.deletes, c.index, c.rules, c.alerts},
				[]string{names(at.deletes), names(at.index), names(at.rules), names(at.alerts)})
		})
	}
}

// Members that kept their rules in directories get a bucket for them. An earlier release has copied one group already,
// which was then deleted.
func TestRulesOfDirectoriesReachTheBucket(t *testing.T) {
	const deleted, both, own = "rules/t/bnM=/YQ==", "rules/t/bnM=/Yg==", "rules/t/bnM=/Yw=="
	bucket := objstoretest.NewMemory()
	note := `{"version":1,"written":"2026-01-01T01:00:00Z"}`
	require.NoError(t, bucket.Put(t.Context(), "__logstore__/"+deleted, []byte(note)))
	start := func(hour int, keys ...string) {
		t.Chdir(t.TempDir())
		written := time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC)
		for _, key := range keys {
			writeFile(t, "data/rules/"+key, written.Format(time.Kitchen))
			require.NoError(t, os.Chtimes("data/rules/"+key, written, written))
		}
		b := openBuckets(t, "common: {storage: {s3: {bucketnames: logs}}}\n"+periodsIn("s3"))
		b.Open = func(config.ObjectStore) (objstore.Bucket, error) { return bucket, nil }
		state, err := b.State()
		require.NoError(t, err)
		home.Start(t.Context(), home.Cluster{}, state.Rules)
	}
	start(1, deleted, both)
	start(3, both, own)
	start(2, both)
	require.Equal(t, []string{both, own}, objstoretest.Keys(t, bucket, "rules/"))
	latest, err := bucket.Get(t.Context(), both)
	require.NoError(t, err)
	require.Equal(t, "3:00AM", string(latest))
}

// A named store that nothing uses has the state of another installation, or cannot be read.
func TestUnusedStorePutsNoStateInDoubt(t *testing.T) {
	for _, record := range []string{`{"version":1,"id":"other","state":"home"}`, `{"version":99}`} {
		t.Chdir(t.TempDir())
		writeFile(t, "spare/"+home.Prefix+"deletes.home", record)
		const spare = "storage_config: {named_stores: {filesystem: {spare: {directory: spare}}}}\n"
		state, err := openBuckets(t, spare+periodsIn("filesystem")).State()
		require.NoError(t, err)
		home.Start(t.Context(), home.Cluster{}, state.Deletes)
		require.NoError(t, state.Deletes.Unsettled())
	}
}
