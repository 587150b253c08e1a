package api

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
)

func TestRuleGroupPages(t *testing.T) {
	one := []rules.RuleStatus{{Name: "r", Type: rules.TypeRecording}}
	groups := []rules.GroupStatus{
		{File: "a", Name: "1", Rules: one},
		{File: "a", Name: "2", Rules: one},
		{File: "a", Name: "empty"},
		{File: "b", Name: "1", Rules: one},
		{File: "b", Name: "2 ü&", Rules: one},
		{File: "c", Name: "1", Rules: one},
	}
	ask := func(groups []rules.GroupStatus, limit, token string) (names []string, next string) {
		paging, err := parseGroupPaging(url.Values{"group_limit": {limit}, "group_next_token": {token}})
		require.NoError(t, err)
		page := paging.page(new(ruleFilter).apply(groups))
		require.NotNil(t, page.Groups)
		for _, g := range page.Groups {
			names = append(names, g.File+"/"+g.Name)
		}
		return names, page.NextToken
	}
	names, token := ask(groups, "", "")
	require.Equal(t, []string{"a/1", "a/2", "b/1", "b/2 ü&", "c/1"}, names)
	require.Empty(t, token)

	names, token = ask(groups, "3", "")
	require.Equal(t, []string{"a/1", "a/2", "b/1"}, names)
	names, last := ask(groups, "2", token)
	require.Equal(t, []string{"b/2 ü&", "c/1"}, names)
	require.Empty(t, last)
	names, _ = ask(slices.Delete(slices.Clone(groups), 4, 5), "2", token)
	require.Equal(t, []string{"c/1"}, names, "the group of the token was removed")
	names, _ = ask(groups[:2], "2", token)
	require.Empty(t, names)

	for _, bad := range []string{
		"group_limit=0", "group_limit=x", "group_limit=1&group_next_token=zzzz", "group_next_token=" + token,
	} {
		form, err := url.ParseQuery(bad)
		require.NoError(t, err)
		_, err = parseGroupPaging(form)
		require.Error(t, err, bad)
	}
}

// TestAlertLinkToStore follows the link that an alert has if ruler.external_url is the store's own address.
func TestAlertLinkToStore(t *testing.T) {
	const query = `count_over_time({a="b"} |= "x & y+#" [1m]) > 0`
	incident := rules.Link{Expr: query, Lines: `{a="b"} |= "x & y+#"`, From: time.Unix(1, 0), To: time.Unix(2, 0)}
	store := &url.URL{Scheme: "https", Host: "logs.example", Path: "/prefix"}
	for link, want := range map[string]string{
		ruler.ExploreURL(store, "", "a", incident):    ruler.PageURL(store, "a", incident),
		ruler.ExploreURL(store, "uid", "a", incident): ruler.PageURL(store, "a", incident),
		store.String() + "/explore?left=[":            store.String() + "/ui/#/explore",
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, link, http.NoBody)
		require.NoError(t, redirectExplore(w, r))
		require.Equal(t, http.StatusFound, w.Code)
		target, err := r.URL.Parse(w.Header().Get("Location"))
		require.NoError(t, err)
		require.Equal(t, want, target.String())
	}
}
