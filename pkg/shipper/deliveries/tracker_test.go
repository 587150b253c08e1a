package deliveries

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// testBucket is a bucket in memory with a name. Its reads can fail, and are counted.
type testBucket struct {
	objstore.Bucket
	name    string
	hadLogs bool
	down    bool
	gets    int
}

func newBucket(name string) *testBucket {
	return &testBucket{Bucket: objstoretest.NewMemory(), name: name}
}

func (b *testBucket) Name() string { return b.name }

func (b *testBucket) Get(ctx context.Context, key string) ([]byte, error) {
	if b.gets++; b.down {
		return nil, errors.New("the bucket is down")
	}
	return b.Bucket.Get(ctx, key)
}

func (b *testBucket) stores() Stores {
	return Stores{Periods: schema.Periods{firstPeriod}, Index: []objstore.Bucket{b}, Notes: b}
}

// copyAs returns a copy of the objects whose keys have a prefix.
func (b *testBucket) copyAs(t *testing.T, name, prefix string) *testBucket {
	c := newBucket(name)
	c.hadLogs = true
	require.NoError(t, eachKey(t.Context(), b, prefix, func(key string) error {
		text, err := b.Get(t.Context(), key)
		return errors.Join(err, c.Put(t.Context(), key, text))
	}))
	return c
}

func (b *testBucket) keys(t *testing.T, prefix string) (keys []string) {
	require.NoError(t, eachKey(t.Context(), b, prefix, func(key string) error { keys = append(keys, key); return nil }))
	return keys
}

// member is a disk, and the process that runs on it.
type member struct {
	*Tracker
	t        *testing.T
	name     string
	cluster  string
	file     string
	unmarked bool
	files    []LocalFile
	bucket   *testBucket
	ended    int
}

// scenario runs a subtest in virtual time, with a member that has not started yet.
func scenario(t *testing.T, name string, fn func(t *testing.T, m *member)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { fn(t, newMember(t)) }) })
}

func newMember(t *testing.T) *member {
	return &member{t: t, name: "one", file: filepath.Join(t.TempDir(), FileName)}
}

// start begins a process with a bucket.
func (m *member) start(b *testBucket) *member { return m.startWith(b, b.stores()) }

func (m *member) startWith(b *testBucket, stores Stores) *member {
	time.Sleep(time.Minute)
	m.bucket = b
	m.Tracker = New(Config{File: m.file}, Deps{
		Stores:   stores,
		Member:   m.name,
		Cluster:  m.cluster,
		Marked:   !m.unmarked,
		Unmarked: m.unmarked,
		HadLogs:  func(context.Context) (bool, error) { return b.hadLogs, nil },
		Ended:    func() { m.ended++ },
		Announce: func(context.Context) error { return nil },
		Log:      slog.New(slog.DiscardHandler),
	}, m.files)
	m.Maintain(m.t.Context())
	for _, key := range b.keys(m.t, StraysPrefix) {
		require.NoError(m.t, m.Read(m.t.Context(), key))
	}
	return m
}

func chunkAt(tenant string, at time.Time) model.ChunkRef {
	return model.ChunkRef{Tenant: tenant, Fingerprint: 7, From: at.UnixMilli(), Through: at.UnixMilli()}
}

// write indexes a chunk of the present time, and uploads its index file.
func (m *member) write() *member { return m.writeAt(time.Now()) }

func (m *member) writeAt(at time.Time) *member {
	time.Sleep(time.Second)
	key := fmt.Sprint("index/", time.Now().Unix())
	m.Add(m.t.Context(), 0, []model.ChunkRef{chunkAt("acme", at)})
	require.NoError(m.t, m.bucket.Put(m.t.Context(), key, nil))
	m.Uploaded(0, key, true)
	m.Confirm(m.t.Context())
	return m
}

// lacking returns the names of the buckets of which a lookup of the first hour of virtual time warns.
func (m *member) lacking() []string { return m.lackingAt("acme", epoch) }

var (
	epoch       = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	firstPeriod = schema.PeriodConfig{From: epoch.AddDate(-1, 0, 0)}
)

func (m *member) lackingAt(tenant string, at time.Time) (names []string) {
	time.Sleep(reviewRest)
	fetches := &logql.FetchStats{}
	ctx := logql.WithFetchStats(m.t.Context(), fetches)
	spans := m.deps.Stores.Periods.DayRanges(at.UnixMilli(), at.UnixMilli())
	m.Prepare(ctx, tenant, spans)
	m.Warn(ctx, tenant, spans, false)
	warnings, _ := fetches.Lost()
	for _, text := range warnings {
		_, rest, _ := strings.Cut(text, "another bucket, ")
		name, _, _ := strings.Cut(rest, ":")
		names = append(names, name)
	}
	return names
}

func (m *member) settle(outcome Outcome) {
	strays, err := m.bucket.stores().Strays(m.t.Context())
	require.NoError(m.t, err)
	require.Len(m.t, strays, 1)
	require.NoError(m.t, m.bucket.stores().Settle(m.t.Context(), &strays[0].Delivery, outcome))
}

// runFor lets a process run for some hours.
func (m *member) runFor(hours int) {
	for range hours {
		time.Sleep(time.Hour)
		m.Maintain(m.t.Context())
	}
}

func TestStrays(t *testing.T) {
	scenario(t, "only the tenants and hours of the lines", func(t *testing.T, m *member) {
		right, old := newBucket("right"), epoch.AddDate(0, 0, -5)
		m.start(right).write().start(newBucket("wrong")).write().writeAt(old).start(right)
		require.Equal(t, []string{"wrong"}, m.lacking())
		require.Equal(t, []string{"wrong"}, m.lackingAt("acme", old))
		require.Empty(t, m.lackingAt("acme", old.Add(time.Hour)))
		require.Empty(t, m.lackingAt("beta", epoch))
		require.True(t, m.Lacks("acme", schema.Day(old.UnixMilli())))
		require.False(t, m.Lacks("acme", schema.Day(old.UnixMilli())+1))
	})
	for _, outcome := range []Outcome{Reclaimed, GivenUp} {
		scenario(t, "it lasts until it is "+string(outcome), func(t *testing.T, m *member) {
			right := newBucket("right")
			m.start(right).write().start(newBucket("wrong")).write().start(right).write().start(right)
			time.Sleep(30 * 24 * time.Hour)
			reader := newMember(t).start(right)
			require.Equal(t, []string{"wrong"}, reader.lacking())

			m.settle(outcome)
			for _, p := range []*member{reader, m} {
				p.ended = 0
				require.Empty(t, p.lacking())
				require.NotZero(t, p.ended, "the index is listed again")
			}
			require.Empty(t, right.keys(t, StraysPrefix))
			require.Empty(t, m.start(right).lacking())
		})
	}
	scenario(t, "the same mistake again", func(t *testing.T, m *member) {
		right, wrong := newBucket("right"), newBucket("wrong")
		m.start(right).write()
		for range 2 {
			require.Equal(t, []string{"wrong"}, m.start(wrong).write().start(right).lacking())
			m.settle(Reclaimed)
			require.Empty(t, m.lacking())
		}
	})
	scenario(t, "the wrong bucket is the one before a move", func(t *testing.T, m *member) {
		former := newBucket("former")
		m.start(former).write()
		right := former.copyAs(t, "right", "")
		m.start(right).write()
		time.Sleep(24 * time.Hour)
		require.Equal(t, []string{"former"}, m.start(former).write().start(right).lackingAt("acme", time.Now()))
		require.Empty(t, m.lacking())
	})
	scenario(t, "a copy from before the last upload", func(t *testing.T, m *member) {
		first := newBucket("first")
		m.start(first).write()
		early := first.copyAs(t, "early", "")
		require.Equal(t, []string{"first"}, m.write().start(early).lacking())
	})
	scenario(t, "a volume that is mounted late", func(t *testing.T, m *member) {
		b := newBucket("directory")
		volume := b.Bucket
		m.start(b).write()
		b.Bucket = objstoretest.NewMemory()
		m.start(b).writeAt(epoch.Add(time.Hour))
		require.Equal(t, []string{"directory"}, m.lacking())

		b.Bucket = volume
		require.Empty(t, m.lacking())
		require.Equal(t, []string{"directory"}, m.writeAt(epoch).lackingAt("acme", epoch.Add(time.Hour)))
	})
	scenario(t, "a period with another store for a day that has lines", func(t *testing.T, m *member) {
		first, second, next := newBucket("first"), newBucket("second"), firstPeriod
		next.From = epoch
		m.start(first).write().writeAt(epoch.Add(-time.Hour)).startWith(second, Stores{
			Periods: schema.Periods{firstPeriod, next},
			Index:   []objstore.Bucket{first, second},
			Notes:   second,
		})
		require.Equal(t, []string{"first"}, m.lacking())
		require.Empty(t, m.lackingAt("acme", epoch.Add(-time.Hour)))
	})
	scenario(t, "names count while the bucket is down", func(t *testing.T, m *member) {
		first := newBucket("first")
		m.start(first).write()
		moved := first.copyAs(t, "moved", "")
		m.start(moved).start(newBucket("wrong")).writeAt(epoch.Add(time.Hour))
		moved.down = true
		require.Empty(t, m.start(moved).lacking())
		require.Equal(t, []string{"wrong"}, m.lackingAt("acme", epoch.Add(time.Hour)))
		require.Len(t, m.Unpublished("acme"), 1)

		moved.down = false
		m.Maintain(t.Context())
		require.Empty(t, m.Unpublished("acme"))
	})
}

func TestNoStrays(t *testing.T) {
	scenario(t, "restarts add neither deliveries nor requests", func(t *testing.T, m *member) {
		b := newBucket("right")
		for range 5 {
			m.start(b).write()
		}
		require.Len(t, b.keys(t, receiptsPrefix), 1)
		b.gets = 0
		m.runFor(3)
		require.Empty(t, m.lacking())
		require.Zero(t, b.gets)
	})
	scenario(t, "a member with a new name at each start", func(t *testing.T, m *member) {
		b := newBucket("right")
		for i := range 5 {
			m.name = fmt.Sprint(i)
			m.start(b).writeAt(epoch.Add(time.Duration(i) * time.Hour))
		}
		require.Len(t, m.own, 1)
		require.Equal(t, []string{"right"}, m.start(newBucket("wrong")).lacking())
	})
	scenario(t, "a copy without receipts", func(t *testing.T, m *member) {
		first := newBucket("first")
		moved := m.start(first).write().bucket.copyAs(t, "moved", "index/")
		require.Empty(t, m.start(moved).lacking())
		require.NoError(t, moved.Delete(t.Context(), moved.keys(t, "index/")[0])) // as the compactor does
		require.Empty(t, m.start(moved).lacking())
	})
	scenario(t, "a new period with another store", func(t *testing.T, m *member) {
		first, second, next := newBucket("first"), newBucket("second"), firstPeriod
		next.From = epoch.AddDate(0, 0, 1)
		m.start(first).write()
		second.down = true
		m.startWith(second, Stores{
			Periods: schema.Periods{firstPeriod, next},
			Index:   []objstore.Bucket{first, second},
			Notes:   second,
		})
		require.Empty(t, m.lacking())
		require.Zero(t, second.gets)

		// The first period is removed when its days have expired.
		second.down = false
		m.startWith(second, Stores{Periods: schema.Periods{next}, Index: []objstore.Bucket{second}, Notes: second})
		require.Empty(t, m.lacking())
	})
}

func TestExpiry(t *testing.T) {
	scenario(t, "a fresh start warns for two days", func(t *testing.T, m *member) {
		fresh := newBucket("fresh")
		m.start(newBucket("first")).write().start(fresh).write().runFor(24)
		fresh.hadLogs = true
		m.start(fresh).runFor(23)
		reader := newMember(t).start(fresh)
		require.Equal(t, []string{"first"}, reader.lacking())
		m.runFor(2)
		require.Empty(t, reader.lacking())
		require.Empty(t, m.lacking())
		require.Empty(t, m.start(fresh).lacking())
	})
	scenario(t, "removing the marker file ends only a fresh start", func(t *testing.T, m *member) {
		first, fresh := newBucket("first"), newBucket("fresh")
		m.start(first).write().start(fresh).write()
		m.unmarked = true
		require.Empty(t, m.start(fresh).lacking())
		m.write().start(newBucket("wrong")).write()
		m.unmarked = false
		require.Equal(t, []string{"wrong"}, m.start(fresh).lacking())
	})
	scenario(t, "in a bucket with logs it ends when the member has gone", func(t *testing.T, m *member) {
		foreign := newBucket("foreign")
		foreign.hadLogs = true
		m.start(newBucket("first")).write().start(foreign).runFor(100)
		require.Equal(t, []string{"first"}, newMember(t).start(foreign).lacking())
		time.Sleep(moveNotice)
		require.Empty(t, newMember(t).start(foreign).lacking())
	})
}

// TestMigrateInSteps copies the receipts with one day after the other.
func TestMigrateInSteps(t *testing.T) {
	scenario(t, "two days", func(t *testing.T, m *member) {
		from, to, yesterday := newBucket("from"), newBucket("to"), epoch.AddDate(0, 0, -1)
		migrateWithout := func(day time.Time) {
			receipts, err := Receipts(t.Context(), from)
			require.NoError(t, err)
			require.NoError(t, CopyReceipts(t.Context(), to, receipts, []int64{schema.Day(day.UnixMilli())}))
		}
		m.start(from).write().writeAt(yesterday)
		migrateWithout(epoch)
		require.Equal(t, []string{"from"}, m.start(to).lacking())
		require.Empty(t, m.lackingAt("acme", yesterday))

		m.start(from).write()
		migrateWithout(yesterday)
		require.Empty(t, m.start(to).lacking())
		require.Empty(t, m.lackingAt("acme", yesterday))
	})
}

func TestFateOfFiles(t *testing.T) {
	scenario(t, "a crash in each bucket", func(t *testing.T, m *member) {
		right, day := newBucket("right"), schema.Day(epoch.UnixMilli())
		m.start(right).write()
		m.files = []LocalFile{{Name: "of right", Day: day}}
		m.start(newBucket("wrong")).write()
		require.Equal(t, Hold, m.FateOf(LocalFile{Name: "of right", Day: day}))

		m.files = append(m.files, LocalFile{Name: "of wrong", Day: day})
		m.start(right)
		require.Equal(t, Upload, m.FateOf(LocalFile{Name: "of right", Day: day}))
		require.Equal(t, Hold, m.FateOf(LocalFile{Name: "of wrong", Day: day}))
		require.Equal(t, UploadUnknown, m.FateOf(LocalFile{Name: "of a peer", Day: day}))
		m.settle(GivenUp)
		require.Empty(t, m.lacking())
		require.Equal(t, Discard, m.FateOf(LocalFile{Name: "of wrong", Day: day}))
	})
}
