package search

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// whoSearches give the field who in each way. It is root in four lines, ann in three, 7 in two, and missing in one.
var whoSearches = []string{
	`service:fields`,
	`{service_name="fields"} | json`,
	`service:fields | json | line_format "x"`,
	`service:text | regexp "for (?P<who>[a-z0-9]+)"`,
	`{service_name="text"} | pattern "<_> for <who> <_>"`,
	`service:text | where login | pattern "<_> for <who> <_>" | where * | keep who`,
	`service:nested | json who="a.b"`,
	`service:nested | json | label_format who=a_b`,
	`service:nested | json | label_format who="{{.a_b}}"`,
	`service:nested | json | line_format "who={{.a_b}}" | logfmt`,
	`service:pairs | logfmt who="name"`,
	`service:packed | unpack | logfmt`,
}

func whoLogs(t *testing.T) *store {
	s := newStore(t, inBucket)
	for who := range strings.FieldsSeq("root root root root ann ann ann 7 7") {
		s.add(serviceStream("fields"), `{"who":"`+who+`"}`)
		s.add(serviceStream("text"), "login for "+who+" failed")
		s.add(serviceStream("nested"), `{"a":{"b":"`+who+`"}}`)
		s.add(serviceStream("pairs"), "name="+who)
		s.add(serviceStream("packed"), `{"_entry":"who=`+who+`"}`)
	}
	for service := range strings.FieldsSeq("fields text nested pairs packed") {
		s.add(serviceStream(service), "login")
	}
	return s
}

var advisedWhere = regexp.MustCompile(`write (\| where .*) directly before (\| \w+)`)

// followAdvice asks for an alert with a condition on its group, does what the refusal says, and expects the alert to
// fire for the rows of the refused search.
func (s *store) followAdvice(head, group, condition string) {
	s.t.Helper()
	search := head + " | stats count() as n by " + group + " | where n>0"
	refused := search + " | where " + condition
	var want []string
	for _, row := range s.table(refused).Rows {
		want = append(want, row.Group[0])
	}
	require.NotEmpty(s.t, want, refused)

	_, err := DraftRule(s.ctx, s.querier, s.interval, RuleForm{Query: refused}, "")
	require.Error(s.t, err, refused)
	m := advisedWhere.FindStringSubmatch(err.Error())
	require.NotNil(s.t, m, err)
	followed := strings.Replace(search, m[2], m[1]+" "+m[2], 1)
	assert.ElementsMatch(s.t, want, s.alerts(s.rule(RuleForm{Query: followed, Window: "1h"}, "")), followed)
}

func TestAdviceForAConditionOnAGroup(t *testing.T) {
	s := whoLogs(t)
	for _, head := range whoSearches {
		for _, condition := range []string{
			"who!=root", "who: ann", "who == ann", "who <> root", `"who":"ann"`, "who>5", "who=7.0", "who!=7",
			`who!=""`, `who=""`, "who=ann OR who=7", `who=ann or who=""`, "who>50%", "who!=root, who!=ann",
		} {
			s.followAdvice(head, "who", condition)
		}
	}

	s.add(serviceStream("web"), `{"level":"info","method":"GET","path":"/a/17","status":200,"user name":"a b"}`)
	s.add(serviceStream("web"), `{"level":"error","method":"GET","path":"/b","status":502,"user name":""}`)
	for _, condition := range []string{
		"service|!=web", "service_name|=web", "level|!=info", "level|=error", "route|!=/a/<_>", "status|>=500",
		`"user name"|="a b"`, `"user name"|!=""`, "@status|=200",
	} {
		group, comparison, _ := strings.Cut(condition, "|")
		s.followAdvice("*", group, group+comparison)
	}

	_, err := s.parse("* | top who | where who!=root").Panel(s.ctx, s.querier, s.interval)
	assert.ErrorContains(t, err, `write | where who!="root" directly before | top`)

	// Before the table, one side of an OR would remove the rows of the other side.
	const either = "* | stats count() as n by who | where n>5 OR who=root"
	_, err = DraftRule(s.ctx, s.querier, s.interval, RuleForm{Query: either}, "")
	assert.ErrorContains(t, err, "each side of the OR")
}

func TestAdviceForAMisplacedTerm(t *testing.T) {
	s := whoLogs(t)
	for _, head := range whoSearches {
		for _, c := range []struct{ pipes, separator, term string }{
			{" | top who", " ", "who:ann"},
			{" | top who", " | ", `who="ann"`},
			{" | top who", " | where ", "who=a*"},
			{" | stats count() by who", " ", "who:ann"},
			{" | fields who", " ", "who:ann"},
			{" | fields who", " | where ", "who:ann"},
			{" | sort _time | fields who", " | ", `who=~"a.*"`},
		} {
			_, err := Parse(head + c.pipes + c.separator + c.term)
			require.Error(t, err, c)
			require.Regexp(t, `in a "\| where" after any stages, and before all|before them, but after any stages`, err)
			rows := s.table(head + " | where " + c.term + c.pipes).Rows
			require.NotEmpty(t, rows, head, c)
			for _, row := range rows {
				assert.Equal(t, "ann", row.Group[0], head, c)
			}
		}
	}
}
