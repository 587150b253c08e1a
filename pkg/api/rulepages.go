package api

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"

	"logstore/internal/truncate"
	"logstore/pkg/analysis/search"
	"logstore/pkg/ruler/rules"
)

// groupPaging selects a page of rule groups, by the parameters group_limit and group_next_token of Prometheus' API.
//
// A token holds the namespace and the name of the first group of its page. So every member understands it, and it stays
// valid when groups are added or removed between two requests.
type groupPaging struct {
	// limit is the maximum number of groups, or 0 for all.
	limit int
	// first has the namespace and the name at which the page begins.
	first [2]string
}

// groupPage is the data of a response of the rules API.
type groupPage struct {
	Groups    []rules.GroupStatus `json:"groups"`
	NextToken string              `json:"groupNextToken,omitempty"`
	// Meanings is not in Prometheus' API. It is set on request, and keyed by the queries of the rules.
	Meanings map[string]*search.Meaning `json:"meanings,omitempty"`
}

func parseGroupPaging(form url.Values) (groupPaging, error) {
	var p groupPaging
	if text := form.Get("group_limit"); text != "" {
		var err error
		if p.limit, err = strconv.Atoi(text); err != nil || p.limit < 1 {
			return p, badRequest("invalid group_limit %q: it must be a number above 0", truncate.Short(text))
		}
	}
	token := form.Get("group_next_token")
	if token == "" {
		return p, nil
	}
	if p.limit == 0 {
		return p, badRequest("group_next_token needs group_limit")
	}
	if text, err := base64.RawURLEncoding.DecodeString(token); err != nil || json.Unmarshal(text, &p.first) != nil {
		return p, badRequest("invalid group_next_token %q: use the groupNextToken of a response", truncate.Short(token))
	}
	return p, nil
}

// page returns the selected page of groups, which are sorted by namespace and name.
func (p groupPaging) page(groups []rules.GroupStatus) groupPage {
	start, _ := slices.BinarySearchFunc(groups, p.first, func(g rules.GroupStatus, first [2]string) int {
		return cmp.Or(cmp.Compare(g.File, first[0]), cmp.Compare(g.Name, first[1]))
	})
	groups = groups[start:]
	if p.limit == 0 || len(groups) <= p.limit {
		return groupPage{Groups: groups}
	}
	next, _ := json.Marshal([2]string{groups[p.limit].File, groups[p.limit].Name}) // Strings always have an encoding.
	return groupPage{Groups: groups[:p.limit], NextToken: base64.RawURLEncoding.EncodeToString(next)}
}
