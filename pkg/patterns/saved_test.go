package patterns

import (
	"bytes"
	"compress/gzip"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore/objstoretest"
)

// savedText has a stream as the first releases wrote it, and one as the last did. The counts begin at noon.
const savedText = `{"version":1}
{"tenant":"acme","name":"a","labels":{"service_name":"a"},"newest":"1773489617000000000","templates":[
{"level":"info","first":"took","tokens":["took"," ",""],"step":10000000000,"samples":[[177348960,2],[177348961,3]]}]}
{"tenant":"beta","name":"a","labels":{"service_name":"a"},"newest":"1773489600000000000","templates":[
{"tokens":["user"," ",""],"kinds":"ws_","exact":"user 7","step":10000000000,"samples":[[177348960,1]],"bytes":[6]}]}
`

func pack(t *testing.T, text string) []byte {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return packed.Bytes()
}

func loaded(t *testing.T, text string, requests *deletes.Store) *Service {
	t.Helper()
	cfg := DefaultConfig()
	cfg.File = filepath.Join(t.TempDir(), "patterns.gz")
	require.NoError(t, os.WriteFile(cfg.File, pack(t, text), 0o600))
	s, err := NewService(cfg, Deps{
		Horizon: func(string) int64 { return 0 },
		Deletes: requests,
		Logger:  slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	s.load()
	return s
}

func savedOf(t *testing.T, s *Service, id string, matchers ...*labels.Matcher) []Pattern {
	t.Helper()
	found, err := s.Saved(tenant.Inject(context.Background(), id), matchers, 0, maxTime, int64(time.Minute))
	require.NoError(t, err)
	return found
}

func TestSavedPatternsGiveWayToAllLines(t *testing.T) {
	s, lines := loaded(t, savedText+`{"cut off`, nil), newShop()
	require.Equal(t, []Pattern{{Text: "user <_>", Exact: "user 7", Samples: []Sample{{noon, 1, 6}}}},
		savedOf(t, s, "beta"))
	require.Empty(t, savedOf(t, s, "beta", labels.MustNewMatcher(labels.MatchEqual, serviceName, "b")))

	f := &Finder{Querier: lines, Ingest: s.Saved}
	res, _ := find(t, f, everything, time.Hour, false)
	require.Equal(t, []Pattern{{Text: "took <_>", Level: "info", Samples: []Sample{{T: noon, Count: 5}}}}, res.Patterns)
	res, _ = find(t, f, everything+` |= "x"`, time.Hour, false)
	require.Empty(t, res.Patterns)

	lines.write("a", 0, "info", "ready")
	res, _ = find(t, f, everything, time.Hour, false)
	require.Len(t, res.Patterns, 1)
	require.Equal(t, "ready", res.Patterns[0].Text)
}

func TestSavedPatternsAreDeletedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Unix(60, noon)))
		running := loaded(t, savedText, nil)
		overrides, err := limits.New(limits.DefaultLimits())
		require.NoError(t, err)
		c := deletes.DefaultConfig
		c.Directory = t.TempDir()
		deps := deletes.Deps{Bucket: objstoretest.NewMemory(), Limits: overrides, Made: running.Forget}
		requests, err := deletes.New(c, deps)
		require.NoError(t, err)
		require.NoError(t, requests.Refresh(t.Context()))
		_, err = requests.Add(t.Context(), "acme", deletes.Params{Query: everything, Start: noon, End: noon + 1e9})
		require.NoError(t, err)
		synctest.Wait()

		for _, s := range []*Service{running, loaded(t, savedText, requests)} {
			require.Empty(t, savedOf(t, s, "acme"))
			require.Len(t, savedOf(t, s, "beta"), 1)
			require.NoFileExists(t, s.cfg.File)
		}

		s := loaded(t, savedText, nil)
		s.expire()
		require.FileExists(t, s.cfg.File)
		time.Sleep(s.cfg.Keep)
		s.expire()
		require.Empty(t, savedOf(t, s, "beta"))
		require.NoFileExists(t, s.cfg.File)
	})
}

func TestSavedPatternsOfHiddenLines(t *testing.T) {
	t.Run("deleted while the member was away", func(t *testing.T) {
		overrides, err := limits.New(limits.DefaultLimits())
		require.NoError(t, err)
		bucket := objstoretest.NewMemory()
		open := func() *deletes.Store {
			c := deletes.DefaultConfig
			c.Directory = t.TempDir()
			requests, err := deletes.New(c, deletes.Deps{Bucket: bucket, Limits: overrides})
			require.NoError(t, err)
			require.NoError(t, requests.Refresh(t.Context()))
			return requests
		}
		leader, cutOff := open(), loaded(t, savedText, open())
		_, err = leader.Add(t.Context(), "acme", deletes.Params{Query: everything, Start: noon, End: noon + 1e9})
		require.NoError(t, err)
		processed := leader.Requests("acme")[0].Parts
		require.NoError(t, leader.MergeEvents(t.Context(), processed, func() error { return nil }))
		require.NoError(t, cutOff.deps.Deletes.Refresh(t.Context()))

		for _, s := range []*Service{cutOff, loaded(t, savedText, open())} {
			require.Empty(t, savedOf(t, s, "acme"))
			require.Len(t, savedOf(t, s, "beta"), 1)
			require.NoFileExists(t, s.cfg.File)
		}
	})

	t.Run("excluded tenant", func(t *testing.T) {
		notAcme := labels.MustNewMatcher(labels.MatchNotEqual, "__tenant_id__", "acme")
		require.Len(t, savedOf(t, loaded(t, savedText, nil), "acme|beta", notAcme), 1)
	})

	t.Run("label policy", func(t *testing.T) {
		policy, err := labelpolicy.New([]string{`{service_name="b"}`})
		require.NoError(t, err)
		ctx := labelpolicy.Inject(tenant.Inject(t.Context(), "acme"), policy)
		found, err := loaded(t, savedText, nil).Saved(ctx, nil, 0, maxTime, int64(time.Minute))
		require.NoError(t, err)
		require.Empty(t, found)
	})

	t.Run("retention", func(t *testing.T) {
		s := loaded(t, savedText, nil)
		s.deps.Horizon = func(string) int64 { return noon + 1 }
		require.Empty(t, savedOf(t, s, "beta"))
	})
}
