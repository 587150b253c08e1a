package durations

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

func recordPath(release string) string { return "testdata/" + release + ".txt.gz" }

// headOf returns the first line of a record, which ties it to the entries and the probes.
func headOf(entries []*entry) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, entries, probes)))
}

func readRecord(t *testing.T, release string, entries []*entry) (rows answers) {
	packed, err := os.ReadFile(recordPath(release))
	require.NoError(t, err)
	plain, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	text, err := io.ReadAll(plain)
	require.NoError(t, err)

	lines := strings.Split(string(text), "\n")
	require.Equal(t, headOf(entries), lines[0], "the entries or the probes have changed: record %s again", release)
	for _, line := range lines[1:] {
		rows = append(rows, strings.Split(line, "\t"))
	}
	require.Len(t, rows, len(entries))
	return rows
}

func writeRecord(t *testing.T, release string, entries []*entry, rows answers) {
	lines := []string{headOf(entries)}
	for _, row := range rows {
		lines = append(lines, strings.Join(row, "\t"))
	}
	var packed bytes.Buffer
	plain, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	require.NoError(t, err)
	_, err = io.WriteString(plain, strings.Join(lines, "\n"))
	require.NoError(t, err)
	require.NoError(t, plain.Close())
	require.NoError(t, os.WriteFile(recordPath(release), packed.Bytes(), 0o644))
}

// store is a running binary. The timestamp of an entry in it is start plus the entry's index, in nanoseconds.
type store struct {
	*harness.Process
	start int64
}

// answersOfBinary runs the probes on $LOGSTORE_BIN. Each drop rule gets its own copy of the entries, whose label "copy"
// is the index of its probe.
func answersOfBinary(t *testing.T, entries []*entry) answers {
	require.NotEmpty(t, os.Getenv("LOGSTORE_BIN"), "LOGSTORE_BIN must name the binary of the release")
	const whole = "whole"
	fields := append(slices.Clone(names), "none")
	selector := func(copyName, field string) string { return fmt.Sprintf(`{copy=%q, name=%q}`, copyName, field) }

	rules := "rules:\n"
	copies := []string{whole}
	for column, p := range probes {
		if !p.drops {
			continue
		}
		copyName := strconv.Itoa(column)
		copies = append(copies, copyName)
		for _, field := range fields {
			rules += fmt.Sprintf("  - {name: %q, action: drop, match: %q}\n",
				field+copyName, selector(copyName, field)+p.stages(field))
		}
	}
	dir := t.TempDir()
	config := fmt.Sprintf("auth_enabled: false\nlogstore: {ingest_rules: {file: %q}}\n",
		harness.WriteFile(t, dir, "rules.yaml", rules))
	s := store{
		Process: harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "config.yaml", config),
			"-distributor.ingestion-rate-limit-mb=100", "-distributor.ingestion-burst-size-mb=100"),
		start: time.Now().Add(-time.Minute).UnixNano(),
	}
	s.Start()
	for _, copyName := range copies {
		s.push(t, copyName, entries)
	}

	rows := newAnswers(entries)
	total := 0
	for _, field := range fields {
		stored, _ := s.query(t, selector(whole, field))
		total += len(stored)
		for column, p := range probes {
			query := selector(whole, field) + p.stages(field)
			if p.drops {
				query = selector(strconv.Itoa(column), field)
			}
			found, accepted := s.query(t, query)
			for i := range stored {
				result, isFound := found[i]
				switch {
				case !accepted:
					rows[i][column] = refused
				case isFound != p.drops:
					rows[i][column] = p.answerOf(result.Get)
				}
			}
		}
	}
	require.Equal(t, len(entries), total, "the store has all entries")
	return rows
}

func (s store) push(t *testing.T, copyName string, entries []*entry) {
	var streams []wire.PushStream
	for i, e := range entries {
		stream := e.stream()
		stream["copy"] = copyName
		line, metadata := e.written()
		streams = append(streams, wire.PushStream{
			Labels:  labels.FromMap(stream).String(),
			Entries: []wire.PushEntry{{Timestamp: s.start + int64(i), Line: []byte(line), Metadata: metadata}},
		})
	}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, s.URL, streams))
}

// query returns the labels of the entries that a log query finds, by the indexes of these entries.
func (s store) query(t *testing.T, query string) (found map[int]labels.Labels, accepted bool) {
	const limit = 5000
	status, body, err := s.Get("/loki/api/v1/query_range?limit=" + strconv.Itoa(limit) + "&query=" +
		url.QueryEscape(query))
	require.NoError(t, err)
	if status == http.StatusBadRequest {
		return nil, false
	}
	require.Equal(t, http.StatusOK, status, body)

	var response struct {
		Data struct {
			Result []struct {
				Stream map[string]string
				Values [][2]string
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(body), &response))
	found = map[int]labels.Labels{}
	for _, result := range response.Data.Result {
		for _, value := range result.Values {
			nanos, err := strconv.ParseInt(value[0], 10, 64)
			require.NoError(t, err)
			found[int(nanos-s.start)] = labels.FromMap(result.Stream)
		}
	}
	require.Less(t, len(found), limit, query)
	return found, true
}
