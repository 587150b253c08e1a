package ingestrules

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
)

// parseWords returns a rule for each word, which drops the lines that have the word.
func parseWords(text []byte) (*Set, error) {
	var rules []Rule
	for word := range strings.FieldsSeq(string(text)) {
		rules = append(rules, Rule{Name: word, Match: `{a="b"} |= "` + word + `"`, Action: Drop})
	}
	set, mistakes := Compile(rules)
	if set == nil {
		return nil, errors.New(mistakes[0].Key)
	}
	return set, nil
}

func TestReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := Source{File: filepath.Join(t.TempDir(), "rules"), Parse: parseWords, Period: time.Second}
		write := func(text string) { require.NoError(t, os.WriteFile(source.File, []byte(text), 0o600)) }
		_, err := NewLoader(source, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
		require.ErrorIs(t, err, os.ErrNotExist)

		write("one two")
		reg, signals := prometheus.NewRegistry(), make(chan os.Signal)
		l, err := NewLoader(source, slog.New(slog.DiscardHandler), reg)
		require.NoError(t, err)
		go func() { _ = l.Run(t.Context(), signals) }()
		drops := func(line string) bool {
			var s Stream
			defer s.Release()
			s.Bind(l.Rules(), "t", labels.FromStrings("a", "b"), 0, nil)
			_, kept := s.Apply([]wire.PushEntry{{Line: []byte(line)}}, 0)
			return !kept
		}
		require.True(t, drops("one"))

		write("three three")
		time.Sleep(time.Second)
		synctest.Wait()
		require.True(t, drops("one"))
		require.Zero(t, testutil.ToFloat64(l.file.Successful))

		write("one three")
		signals <- syscall.SIGHUP
		synctest.Wait()
		require.False(t, drops("two"))
		require.Equal(t, 1.0, testutil.ToFloat64(l.file.Successful))
		require.NoError(t, testutil.GatherAndCompare(reg, strings.NewReader(`
# HELP logstore_ingest_rule_bytes_total Total number of bytes that an ingest rule has dropped, masked or labelled, `+
			`or would have in a dry run.
# TYPE logstore_ingest_rule_bytes_total counter
logstore_ingest_rule_bytes_total{action="drop",dry_run="false",rule="one"} 6
logstore_ingest_rule_bytes_total{action="drop",dry_run="false",rule="three"} 0
`), "logstore_ingest_rule_bytes_total"))
	})
}
