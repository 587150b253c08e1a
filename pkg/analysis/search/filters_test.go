package search

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

func logins(t *testing.T) *store {
	s := newStore(t, inBucket)
	for _, line := range []string{
		"Failed password for ann (port=22)", "Failed password for ann (port=23)", "Failed password for root (port=22)",
		"Accepted password for bob (port=22)",
	} {
		s.add(serviceStream("sshd"), line)
	}
	s.add(serviceStream("api"), `{"user":"ann","status":502}`)
	return s
}

const cutUser = " | regexp `for (?P<user>\\w+) \\(`"

func TestSearchContinuesWithStages(t *testing.T) {
	s := logins(t)
	for text, want := range map[string]string{
		"service:sshd Failed" + cutUser:                                  `[["ann",2],["root",1]]`,
		"service:sshd Failed" + cutUser + " | where user!=root":          `[["ann",2]]`,
		`{service_name="sshd"}` + cutUser + "|where !Failed":             `[["bob",1]]`,
		`service:sshd != "Failed"` + cutUser + ` | user!="root"`:         `[["bob",1]]`,
		"*" + cutUser + ` | where user:ann |= "23"`:                      `[["ann",1]]`,
		"*" + cutUser + ` | drop a | where * != "Failed"`:                `[["ann",1],["bob",1]]`,
		"user:in(Failed" + cutUser + " | where 23 | fields user)":        `[["ann",1]]`,
		"service:sshd" + cutUser + " | where user:in(502 | fields user)": `[["ann",2]]`,
		"user:in(port:23 |~ `\\)`" + cutUser + " | fields user)":         `[["ann",1]]`,
	} {
		assert.Equal(t, "user,count "+want, s.cells(text+" | top user"), text)
	}
}

func TestStagesFollowTheLogQLOfTheSearch(t *testing.T) {
	for _, terms := range []string{"*", "service_name:a b:c", `{a="b"} (c)`} {
		for _, stages := range []string{
			` |> "<_> a" !> "b"`, ` !~ "a" or "b"`, ` | JSON a="b" | limit > 5`,
			" | (a=`b` or c>1) # | top a\n| unpack",
		} {
			head, err := Translate(terms)
			require.NoError(t, err)
			want, err := syntax.ParseLog(head.LogQL + stages)
			require.NoError(t, err)
			got, err := Translate(terms + stages)
			require.NoError(t, err)
			assert.Equal(t, want.String(), got.LogQL)
		}
	}
}

func TestTextsThatOnlyLookLikeStages(t *testing.T) {
	for _, text := range []string{`a != "b"`, `a:b !> "c"`, "a |=`b`", `a |json`, `a = | json`, `a:in(b, |= , c)`} {
		got, err := Translate(text)
		require.NoError(t, err, text)
		assert.Equal(t, []string{text}, searchesIn(t, got.LogQL))
	}
	for _, text := range []string{`a | json`, `a |= 'b'`, `a | where b`} {
		_, err := syntax.Parse(`{a="b"} | __search__=~"? ` + text + `"`)
		assert.ErrorContains(t, err, "not allowed here", text)
	}
}

// searchesIn returns the text of each stage of a query that has only searches.
func searchesIn(t *testing.T, logQL string) (texts []string) {
	query, err := syntax.ParseLog(logQL)
	require.NoError(t, err)
	for _, stage := range query.Stages {
		require.NotNil(t, syntax.SearchIn(stage), logQL)
		texts = append(texts, syntax.SearchIn(stage).Text)
	}
	return texts
}

// The mark § stands where the stage is inserted.
func TestPlaceOfAnInsertedStage(t *testing.T) {
	for _, marked := range []string{
		"a (b OR c)§", "a§ | top b", `a |= "b" | json§ | where c | logfmt | top d`, "a§ | where b | json",
		`{a="b"}§ | top c`, "{a=`b`} | json§ # c\n| top d", `{a="b"} c§ | limit 1`,
	} {
		q, err := Parse(strings.Replace(marked, "§", "", 1))
		require.NoError(t, err)
		assert.Equal(t, strings.Replace(marked, "§", " | unpack", 1), q.withStage(new(q.outer()), "| unpack"))
	}
	for _, before := range []string{`a |= "b"`, `{a="b"} | c="d"`} {
		q, err := Parse(before + " e")
		require.NoError(t, err)
		assert.Equal(t, before+" | json | where e", q.withStage(new(q.outer()), "| json"))
	}
	q, err := Parse("a:in(b | top a | fields a)")
	require.NoError(t, err)
	inner := q.inner(q.search.Subsearches[0])
	assert.Equal(t, "a:in(b | unpack | top a | fields a)", q.withStage(&inner, "| unpack"))
}

func TestNotesOnStagesAndWhere(t *testing.T) {
	s := logins(t)
	for text, want := range map[string]string{
		"Failed" + cutUser + " | where user:ann | top user": "",
		"Failed" + cutUser + ` | user="ann"`:                "",
		`Failed | service_name="sshd"`:                      "",
		"Faild" + cutUser:                                   "Nothing in this time range matches Faild.",
		"Failed" + cutUser + " | where user:eve":            "Values include ann, root.",
		"Failed" + cutUser + " | top usr":                   `Did you mean "user"?`,
		`Failed |= "eve" | top user`:                        `No line in this time range passes |= "eve".`,
		`service:api | user!="ann"`:                         "user is a field of the lines",
	} {
		got := strings.Join(s.notes(text), "\n")
		assert.Contains(t, got, want, text)
		assert.Equal(t, want == "", got == "", "%s: %s", text, got)
	}
	assert.Equal(t, []string{"service:api | where status>=500"}, s.advise("service:api | status>=500").Suggestions)
}

func TestNameOfAColumnThatIsAField(t *testing.T) {
	s := logins(t)
	for column, noted := range map[string]bool{
		"count() user": true, "max(status) user": true, `count() "user" by status`: true, "count() service": true,
		"count() as user": false, "count() hits": false, "max(status) status": false, "count(user) user": false,
		"count() if (user:ann) user": false, "count() port": false,
	} {
		notes := strings.Join(s.notes("service:api | stats "+column), "\n")
		assert.Equal(t, noted, strings.Contains(notes, "it is also a field"), "%s: %s", column, notes)
	}
	q, err := Parse("* | stats count() user | limit 5")
	require.NoError(t, err)
	advice := q.NewAdvice()
	q.Advise(s.ctx, s.querier, s.interval, advice)
	assert.Equal(t, []string{"* | stats count() by user | limit 5"}, advice.Suggestions)
}
