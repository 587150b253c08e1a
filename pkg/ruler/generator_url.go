package ruler

import (
	"cmp"
	"encoding/json"
	"net/url"
	"strconv"
	"time"

	"logstore/pkg/ruler/rules"
)

// PageURL returns the link that shows an incident on the page of the store at an address. tenant is empty if the store
// has only one.
func PageURL(store *url.URL, tenant string, link rules.Link) string {
	return store.String() + "/" + newPane(tenant, link).page()
}

// ExploreURL returns the link that shows an incident in the Explore of the Grafana at an address. dataSource is the uid
// of this store there. If it is empty, Grafana uses its default data source.
func ExploreURL(grafana *url.URL, dataSource, tenant string, link rules.Link) string {
	p := newPane(tenant, link)
	if dataSource != "" {
		p.DataSource = dataSource
		p.Queries[0].DataSource = map[string]string{"type": "loki", "uid": dataSource}
	}
	text, err := json.Marshal(p)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return grafana.String() + "/explore?left=" + url.QueryEscape(string(text))
}

// PageOfExplore returns the relative link to the store's page for the parameter left of an ExploreURL. An unreadable
// parameter leads to an empty query.
func PageOfExplore(left string) string {
	var p pane
	if json.Unmarshal([]byte(left), &p) != nil || len(p.Queries) == 0 {
		return explorePage
	}
	return p.page()
}

const explorePage = "ui/#/explore"

// pane is the state of Grafana's Explore in a link.
type pane struct {
	DataSource any         `json:"datasource,omitempty"`
	Queries    []paneQuery `json:"queries"`
	Range      struct {
		From string `json:"from"`
		To   string `json:"to"`
	} `json:"range"`
	// Lines, Group and Tenant are not Grafana's. The store reads them if ruler.external_url is its own address.
	Lines  string `json:"lines,omitempty"`
	Group  string `json:"group,omitempty"`
	Tenant string `json:"tenant,omitempty"`
}

type paneQuery struct {
	DataSource any    `json:"datasource,omitempty"`
	Expr       string `json:"expr"`
	QueryType  string `json:"queryType"`
	RefID      string `json:"refId"`
}

func newPane(tenant string, link rules.Link) *pane {
	millis := func(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }
	p := &pane{Queries: []paneQuery{{RefID: "A", Expr: link.Expr, QueryType: "range"}}, Lines: link.Lines, Tenant: tenant}
	p.Group = link.Group
	p.Range.From, p.Range.To = millis(link.From), millis(link.To)
	return p
}

// page returns the relative link to the same view on the store's page.
func (p *pane) page() string {
	link := explorePage + "?q=" + url.QueryEscape(cmp.Or(p.Lines, p.Queries[0].Expr))
	// With as=search, the page shows the LogQL of a search as it was typed.
	for _, param := range [][2]string{
		{"from", p.Range.From}, {"to", p.Range.To}, {"tenant", p.Tenant}, {"group", p.Group}, {"as", "search"},
	} {
		if param[1] != "" {
			link += "&" + param[0] + "=" + url.QueryEscape(param[1])
		}
	}
	return link
}
