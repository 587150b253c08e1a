package search

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestComparisonsOfLevels(t *testing.T) {
	names := strings.Fields("trace debug info notice warn error critical fatal panic alert emerg unknown loud 5xx")
	for _, opts := range storages {
		s := newStore(t, opts)
		for _, name := range names[:len(names)-1] {
			s.add(serviceStream("a"), "told level=fatal in prose, and more", detectedLevel, name)
		}
		s.add(serviceStream("a"), `"GET /cart HTTP/1.1" 502 7`, detectedLevel, "unknown")

		for want, texts := range map[string][]string{
			"error critical fatal panic alert emerg 5xx": {
				"level>=error", "level > warning", "level:>=ERR", `LEVEL>="error"`, "@level>=error",
				"level:[error TO *]", "level:(critical OR error)",
			},
			"error 5xx":                            {"level:error", "level>=error level<fatal"},
			"critical fatal panic alert emerg":     {"level>error", "level>=fatal", "level>=critical"},
			"alert emerg":                          {"level>=alert"},
			"trace debug info notice":              {"level<warn", "level<=info", "level<=notice"},
			"notice warn":                          {"level:[notice TO error}"},
			"trace debug info notice unknown loud": {"-level>=warn"},
			"":                                     {"level>critical", "level<trace", "level>=30"},
		} {
			for _, text := range texts {
				var got []string
				for _, i := range s.find(s.translate(text).LogQL) {
					got = append(got, names[i])
				}
				assert.Equal(t, want, strings.Join(got, " "), text)
			}
		}
	}
}

func TestComparisonsOfLevelsInFields(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("a"), `{"level":50}`, detectedLevel, "error")
	s.add(serviceStream("a"), `{"severity":"WARNING"}`, detectedLevel, "info")
	require.Equal(t, []int{0}, s.find(s.translate("level>=40").LogQL))
	require.Equal(t, []int{0, 1}, s.find(s.translate("severity>=warn").LogQL))
}

func TestInvalidComparisonsOfLevels(t *testing.T) {
	for text, want := range map[string]string{
		"level>=loud":           "expected a level or a number",
		"level>unknown":         "expected a level or a number",
		"level:[error TO warn]": "the lower bound is above",
		"level:[warn TO 50]":    "one bound is a level",
		"status>=error":         "expected a number",
	} {
		_, err := Translate(text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestGroupOfALineIsItsMostSevereLevel(t *testing.T) {
	for _, opts := range storages {
		for _, c := range []struct{ line, stored, attribute, want string }{
			{`{"level":"error","msg":"a"}`, "info", "", "error"},
			{`{"level":"debug","msg":"a"}`, "warn", "", "warn"},
			{`{"level":["warn","FATAL"]}`, "error", "", "critical"},
			{`{"level":"50"}`, "info", "", "info"},
			{`level=WARNING msg=a`, "unknown", "", "warn"},
			{`told level=fatal in prose, and more`, "info", "", "info"},
			{`plain`, "info", "error", "error"},
			{`{"level":"warn","method":"GET","path":"/","status":502}`, "info", "", "error"},
		} {
			s := newStore(t, opts)
			for range 40 {
				metadata := []string{detectedLevel, c.stored}
				if c.attribute != "" {
					metadata = append(metadata, "level", c.attribute)
				}
				s.add(serviceStream("a"), c.line, metadata...)
			}
			rows := s.table("* | stats count() by level").Rows
			require.Len(t, rows, 1, c.line)
			assert.Equal(t, []string{c.want}, rows[0].Group, c.line)
			assert.Len(t, s.find(s.translate("level:"+c.want).LogQL), 40, c.line)
		}

		s := newStore(t, opts)
		s.add(serviceStream("a"), `{"level":"info","method":"GET","path":"/","status":502}`)
		assert.Equal(t, []string{"error"}, s.table("* | json | stats count() by level").Rows[0].Group)
	}
}
