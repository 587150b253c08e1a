package pushtool

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/tools/logfile"
)

func TestJournalLabels(t *testing.T) {
	for name, c := range map[string][2]string{
		"container":  {"unit=docker.service container=c", `{container="c", service_name="c", unit="docker.service"}`},
		"Compose":    {"container=c-1 com_docker_compose_service=c", `{container="c-1", service_name="c"}`},
		"user unit":  {"unit=user@1.service user_unit=blog.service identifier=node", `{service_name="blog"}`},
		"user scope": {"unit=user@1.service user_unit=app-7.scope identifier=vim", `{service_name="vim"}`},
		"timer":      {"unit=backup.timer identifier=systemd", `{service_name="backup"}`},
		"transient":  {"unit=" + strings.Repeat("a1", 32) + ".service", `{service_name="journal"}`},
	} {
		t.Run(name, func(t *testing.T) {
			var fields []model.Pair
			for field := range strings.FieldsSeq(c[0]) {
				name, value, _ := strings.Cut(field, "=")
				fields = append(fields, model.Pair{Name: name, Value: value})
			}
			j := newJournalLabels(&pushFlags{})
			labels, metadata := j.split(fields)
			require.Equal(t, c[1], labels)
			require.Len(t, metadata, len(fields)-strings.Count(labels, ","), "each field is a label or metadata")
		})
	}
}

func TestIdleNamesGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := namePool{maxNames: 2, maxSize: 8, seen: map[string]time.Time{}}
		require.True(t, pool.admits("idle"))
		for range 2 {
			require.True(t, pool.admits("busy"))
			require.False(t, pool.admits("new"))
			time.Sleep(40 * time.Minute)
		}
		require.True(t, pool.admits("new"))
		require.False(t, pool.admits("idle"))
	})
}

func TestChangesHaveOnlyTheJournalFilesThatGrew(t *testing.T) {
	at := func(number uint64) logfile.JournalPosition {
		files := map[string]logfile.JournalFilePosition{"archived": {Number: 7}, "active": {Number: number}}
		return logfile.JournalPosition{Since: 1, Files: files}
	}
	var state savedState
	var text []byte
	for _, number := range []uint64{8, 9, 9} {
		record := state.advance(nil, nil, at(number))
		record.Version = openVersion
		line, err := record.line()
		require.NoError(t, err)
		text = append(text, line...)
	}
	require.Equal(t, 1, bytes.Count(text, []byte("archived")))
	saved, err := parsePositions(text)
	require.NoError(t, err)
	require.Equal(t, at(9), saved.Journal)
}
