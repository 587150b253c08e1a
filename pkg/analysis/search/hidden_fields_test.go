package search

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// behindLabels has nginx's fields host and port behind labels, and a controller that names the pods of other streams.
func behindLabels(t *testing.T) *store {
	s := newStore(t, inBucket)
	for i := range 20 {
		s.add(serviceStream("nginx", "app", "nginx", "host", "web-1", "port", "80"),
			fmt.Sprintf(`{"host":%q,"port":8443,"status":200}`, choose(i%2 == 0, "shop.example", "blog.example")))
		s.add(serviceStream("api", "app", "api", "pod", fmt.Sprint("api-", i%3)), fmt.Sprintf(`{"pod":"api-%d"}`, i%3))
	}
	s.add(serviceStream("cdn"), `{"host":"shop.example"}`)
	s.add(serviceStream("cdn"), `{"host":"cdn.example"}`)
	s.add(serviceStream("controller", "pod", "controller-0"), `{"msg":"scheduled","pod":"api-1"}`)
	return s
}

func TestNotesNameAHiddenField(t *testing.T) {
	s := behindLabels(t)
	for text, want := range map[string]int{
		"app:nginx host:shop.example":                  1,
		"host:shop.example":                            1,
		"app:nginx -host:shop.example":                 1,
		"app:nginx host:shop.*":                        1,
		"app:nginx port>1000":                          1,
		"host:(web-1 OR blog.example)":                 1,
		"app:nginx | where -host:shop.example":         1,
		"app:nginx | top host":                         1,
		"app:nginx | json | stats max(port)":           1,
		"app:nginx host_extracted:shop.example":        0,
		"app:nginx | top host_extracted":               0,
		"app:api | top pod":                            0,
		"service:cdn | top host":                       0,
		"host:cdn.example":                             0,
		"pod:api-1":                                    0,
		"scheduled -pod:api-1":                         0,
		"-pod:api-7":                                   0,
		`app:nginx | label_format host=app | top host`: 0,
	} {
		notes := strings.Join(s.notes(text), "\n")
		assert.Equal(t, want, strings.Count(notes, "_extracted to use"), "%s: %s", text, notes)
	}
	assert.Contains(t, s.advise("app:nginx -host:shop.*").Suggestions, "app:nginx -host_extracted:shop.*")
}

func TestNotesNameTheFieldsOfAWrappedLine(t *testing.T) {
	s := newStore(t, inBucket)
	for range 20 {
		const line = `{"level":"info","host":"db-3","mdc":{"user_id":42}}`
		s.add(serviceStream("vector"), fmt.Sprintf(`{"host":"node-1","message":%q}`, line))
	}
	for text, want := range map[string]int{
		"host:db-3": 1, "-host:db-3": 1, "| top host": 1, "host:node-1": 0, "-host:db-4": 0, "| top host_extracted": 0,
	} {
		notes := strings.Join(s.notes("service:vector "+text), "\n")
		assert.Equal(t, want, strings.Count(notes, "_extracted to use"), "%s: %s", text, notes)
	}
	assert.Contains(t, s.advise("user_id:42").Suggestions, "mdc.user_id:42")
}

// The wrapper's column alone would refuse the block. Later runs have the columns that the first ones have built.
func TestHiddenFieldOfAWrappedLineIsFoundByColumns(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 20 {
		line := fmt.Sprintf(`{"level":"info","host":"db-%d","n":%[1]d}`, i%2)
		s.add(serviceStream("vector"), fmt.Sprintf(`{"host":"node-1","n":7,"message":%q}`, line))
	}
	for range 3 {
		for text, want := range map[string]string{
			"host_extracted:db-1 | stats count()":   "10",
			"-host_extracted:db-1 | stats count()":  "10",
			"host_extracted:node-1 | stats count()": "0",
			"n_extracted<1 | stats count()":         "10",
			"n<1 | stats count()":                   "0",
			"| stats max(n_extracted)":              "1",
			"| stats count_uniq(host_extracted)":    "2",
		} {
			assert.Contains(t, s.cells(text), "[["+want+"]]", text)
		}
		assert.Equal(t, 10, s.count(s.translate("host_extracted:db-1").LogQL))
	}
}

func TestWordsSkipWhatCarriersAdd(t *testing.T) {
	for name, opts := range storages {
		s := newStore(t, opts)
		for range 50 {
			s.add(serviceStream("a"), "msg=served", "stream", "stderr")
			s.add(serviceStream("b"), "msg=served", "log_iostream", "stdout")
			s.add(serviceStream("c"), "msg=served", "syslog_facility", "daemon")
		}
		s.add(serviceStream("a"), "msg=failed err=full", "stream", "stderr")
		s.add(serviceStream("d"), "msg=served", "stream", "errands")
		s.add(serviceStream("d"), "msg=served", "target", "stdout")
		for text, want := range map[string]int{
			"err": 2, "-err": 151, "out": 1, "daemon": 0, "err OR out OR n:1": 3,
			"stream:stderr": 51, "log.iostream:stdout": 50, "syslog_facility:daemon": 50,
		} {
			got := s.cells(text + " | stats count() as n")
			assert.Equal(t, fmt.Sprintf("n [[%d]]", want), got, "%s in %s", text, name)
		}
	}
}

func TestSilenceIsWatchedOnTheOnlyMachine(t *testing.T) {
	s := newStore(t, inMemory)
	s.add(serviceStream("backup", "pushed_from", "web-1"), "finished")
	m := s.rule(RuleForm{Query: "finished", When: whenSilent}, "")
	assert.ElementsMatch(t, []string{serviceName, "pushed_from"}, m.Groups)
}
