package readings

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// seededLines returns the same kind of events in JSON, in logfmt, in plain text and as an access log.
func seededLines() (lines []string) {
	r := rand.New(rand.NewPCG(18, 6))
	for i := range 200 {
		format := []string{
			`{"level":"info","msg":"done","req":{"method":"GET","url":%q},"res":{"statusCode":%d},"responseTime":%d,` +
				`"customer":%q,"user":{"id":%d}}`,
			`level=info msg=done path=%s status=%d duration=%dms customer=%s user_id=%d`,
			`2027-01-09 08:15:02 INFO done path=%s status=%d took=%dms customer=%s user_id=%d`,
			`192.0.2.7 - - [09/Jan/2027:08:15:02 +0000] "GET %s HTTP/1.1" %d 5 "-" "curl/8" rt=0.%03d ` +
				`customer=%s user_id=%d`,
		}[i%4]
		lines = append(lines, fmt.Sprintf(format,
			[]string{"/pay", "/cart/7"}[r.IntN(2)], []int{200, 200, 404, 502}[r.IntN(4)], 1+r.IntN(900),
			[]string{"acme", "globex"}[r.IntN(2)], []int{7, 42, 420}[r.IntN(3)]))
	}
	return lines
}

// TestCarriersKeepFields checks that lines have the same terms, tables, durations, offers and dry runs in each wrapper.
func TestCarriersKeepFields(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{"v11", "v13"} {
		t.Run(schema, func(t *testing.T) {
			st := startCarried(t, schema, seededLines())
			st.sendAll(t)
			for _, when := range []string{"in memory", "flushed"} {
				if when == "flushed" {
					st.post(t, "/flush?wait=true", nil)
				}
				bare, offered := st.answers(t, "bare"), st.offers(t, "bare")
				require.Contains(t, offered, "user_id")
				for question, answer := range bare {
					require.NotContains(t, []string{"0", "[]", "[[0]]"}, answer, question)
				}
				for _, carrier := range []string{"vector", "docker", "pack", "logfmt", "journalctl"} {
					assert.Equal(t, bare, st.answers(t, carrier), "%s, %s", carrier, when)
					assert.Subset(t, st.offers(t, carrier), offered, "%s, %s", carrier, when)
				}
			}
		})
	}
}

func (st *carried) answers(t *testing.T, carrier string) map[string]string {
	out := map[string]string{}
	selector := fmt.Sprintf("{service_name=%q} ", carrier)
	for _, term := range []string{"user_id:42", "-customer:acme"} {
		var preview struct{ Lines int }
		since := strconv.FormatInt(st.begin.Add(-time.Hour).Unix(), 10)
		params := url.Values{"search": {selector + term}, "start": {since}}
		st.get(t, "/logstore/api/v1/delete_preview", params, &preview)
		out["dry run of "+term] = strconv.Itoa(preview.Lines)
	}
	for _, term := range []string{"user_id:42", "-customer:acme", "status:5xx", "duration>100ms", "path:/pay"} {
		out["count of "+term] = fmt.Sprint(st.table(t, selector+term+" | stats count()").Rows)
		listed := st.found(t, carrier, fmt.Sprintf("| __search__=~%q", "? "+term))
		out["list of "+term] = fmt.Sprint(slices.Sorted(slices.Values(listed)))
	}
	for _, pipe := range []string{"top customer", "top route", "stats p95(duration), sum(user_id)", "fields user.id"} {
		out[pipe] = fmt.Sprint(st.table(t, selector+"| "+pipe).Rows)
	}
	return out
}

func (st *carried) offers(t *testing.T, carrier string) (names []string) {
	var answer json.RawMessage
	params := url.Values{"query": {fmt.Sprintf("{service_name=%q}", carrier)}, "as_search": {"true"}}
	st.get(t, "/loki/api/v1/detected_fields", params, &answer)
	var found struct{ Fields []struct{ Label string } }
	require.NoError(t, json.Unmarshal(answer, &found))
	for _, field := range found.Fields {
		names = append(names, field.Label)
	}
	return names
}
