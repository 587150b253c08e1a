package api

import (
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/ring"
)

// RingMember is a member of a ring as its page shows it. The fields up to Tokens are Loki's.
type RingMember struct {
	ID         string    `json:"id"`
	State      string    `json:"state"` // UNHEALTHY without recent heartbeats
	Address    string    `json:"address"`
	Timestamp  time.Time `json:"timestamp"`
	Registered time.Time `json:"registered_timestamp"`
	ReadOnly   bool      `json:"read_only"`
	// ReadOnlyUpdated is the zero time if the member never was read-only.
	ReadOnlyUpdated time.Time `json:"read_only_updated_timestamp"`
	Zone            string    `json:"zone"`
	Tokens          []uint32  `json:"tokens"`

	HTTPAddress string  `json:"http_address,omitempty"`
	Target      string  `json:"target"`
	Version     string  `json:"version"`
	Healthy     bool    `json:"healthy"`
	Self        bool    `json:"self"`
	Ownership   float64 `json:"ownership"` // the fraction of the streams that it owns, from 0 to 1

	roles ring.Roles
}

// Percent is the member's share of the streams as text.
func (m RingMember) Percent() string { return fmt.Sprintf("%.2f %%", 100*m.Ownership) }

// RingMembers returns the members of a ring, with or without tokens.
func RingMembers(r *ring.Ring) []RingMember {
	out, owned := []RingMember{}, r.Ownership()
	for _, m := range append(r.Members(), r.Tokenless()...) {
		state := m.State.String()
		if !m.Healthy {
			state = "UNHEALTHY"
		}
		out = append(out, RingMember{
			ID: m.ID, State: state, Address: m.Addr, Timestamp: m.Heartbeat.UTC(), Registered: m.Registered.UTC(), Zone: m.Zone,
			Tokens: append([]uint32{}, m.Tokens...), HTTPAddress: m.HTTPAddr, Version: m.Version, Healthy: m.Healthy, Self: m.Self,
			Ownership: owned[m.ID],
			Target:    m.Roles.String(),
			roles:     m.Roles,
		})
	}
	return out
}

const pageHead = `<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>{{.Title}}</title><style>
body { font-family: system-ui, sans-serif; margin: 2em; color: #222 }
table { border-collapse: collapse; margin: 1em 0 } th, td { border: 1px solid #bbb; padding: .3em .7em; text-align: left }
th { background: #eee } tr.ill td { background: #fdd } td.n { text-align: right }
</style></head><body>
<h1>{{.Title}}</h1>
`

var ringPage = template.Must(template.New("ring").Parse(pageHead + `<p>{{.Name}}. Current time: {{.Now}}</p>
<p>These are the members with the target all or {{.Role}}. The others are among the <a href="{{.Prefix}}/ring">ingesters</a>, the
<a href="{{.Prefix}}/scheduler/ring">readers</a> or the <a href="{{.Prefix}}/compactor/ring">backends</a>. While a member is not ACTIVE, the others take over its share of the ring.</p>
<form action="" method="POST"><table>
<thead><tr><th>Instance</th><th>Zone</th><th>State</th><th>Address</th><th>Version</th><th>Registered at</th><th>Last heartbeat</th><th>Tokens</th><th>Ownership</th><th>Actions</th></tr></thead>
<tbody>{{range .Members}}<tr{{if not .Healthy}} class="ill"{{end}}><td>{{if .HTTPAddress}}<a href="http://{{.HTTPAddress}}/ring">{{.ID}}</a>{{else}}{{.ID}}{{end}}{{if .Self}} (this one){{end}}</td><td>{{.Zone}}</td><td>{{.State}}</td><td>{{.Address}}</td><td>{{.Version}}</td><td>{{.Registered.Format "2006-01-02 15:04:05"}}</td><td>{{.Timestamp.Format "2006-01-02 15:04:05"}}</td><td class="n">{{len .Tokens}}</td><td class="n">{{.Percent}}</td><td>{{if not .Healthy}}<button name="forget" value="{{.ID}}" type="submit">Forget</button>{{end}}</td></tr>
{{end}}</tbody></table>
{{with .Missing}}<h2>Missing members</h2>
<p>Queries cannot read the lines of these members. That causes a warning if all replicas of a line may be among them.</p>
<table><thead><tr><th>Instance</th><th>State</th><th>Causes warnings</th><th>What to do</th><th>Actions</th></tr></thead>
<tbody>{{range .}}<tr{{if .Warns}} class="ill"{{end}}><td>{{.ID}}</td><td>{{.State}}</td><td>{{if .Warns}}yes{{else}}no{{end}}</td><td>{{.Remedy}}</td>
<td>{{if .Forgettable}}<button name="forget" value="{{.ID}}" type="submit">Forget</button>{{end}}</td></tr>
{{end}}</tbody></table>{{end}}</form>
<p><a href="{{.Prefix}}/memberlist">Gossip</a>{{with .Gossip}}, cluster label "{{.Label}}"{{range .OtherLabels}}. <b>{{.From}} is rejected because it has a different label: "{{.Label}}"</b>{{end}}{{end}}</p></body></html>
`))

// ring shows the members with a role, as JSON if the client accepts that.
func (a *API) ring(name string, role ring.Roles) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		if r.Method == http.MethodPost {
			return a.forget(w, r)
		}
		now := a.deps.Now().UTC()
		members := slices.DeleteFunc(slices.Clone(a.deps.Ring()), func(m RingMember) bool { return !m.roles.Has(role) })
		gossip := a.gossip()
		var missing []completeness.MissingMember
		if a.deps.Missing != nil {
			missing = a.deps.Missing()
		}
		if wantsJSON(r) {
			answer := map[string]any{"shards": members, "now": now}
			if len(missing) > 0 {
				answer["missing"] = missing
			}
			if gossip != nil {
				answer["cluster_label"] = gossip.Label
			}
			return writeJSON(w, http.StatusOK, answer)
		}
		w.Header().Set("Content-Type", "text/html")
		return ignoreGone(ringPage.Execute(w, map[string]any{
			"Title": "Ring Status", "Name": name, "Role": role, "Now": now.Format(time.RFC3339), "Members": members, "Prefix": a.cfg.PathPrefix, "Gossip": gossip,
			"Missing": missing,
		}))
	}
}

func wantsJSON(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "application/json")
}

// forget removes a dead member from the ring and shows the ring again.
func (a *API) forget(w http.ResponseWriter, r *http.Request) error {
	id := a.formValue(w, r, "forget")
	if id == "" {
		return badRequest("the parameter forget is missing: it is the ID of the member to remove")
	}
	err := a.deps.Forget(id)
	switch {
	case errors.Is(err, ring.ErrAlive):
		return &statusError{status: http.StatusConflict, text: err.Error() +
			": stop it first, and wait until /ring shows it as unhealthy"}
	case errors.Is(err, ring.ErrUnknown):
		text := fmt.Sprintf("cannot forget %.200q: the cluster has no such member; GET /ring lists the names", id)
		return &statusError{status: http.StatusNotFound, text: text}
	case err != nil:
		return &statusError{status: http.StatusServiceUnavailable, text: err.Error()}
	case r.Header.Get("Prefer") == "return=minimal": // The web page cannot tell a redirect from a proxy's sign-in.
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	w.Header().Set("Location", "#")
	w.WriteHeader(http.StatusFound)
	return nil
}

var gossipPage = template.Must(template.New("gossip").Parse(pageHead + `<p>Node {{.S.Node}} at {{.S.Address}}, cluster label "{{.S.Label}}" (memberlist.cluster_label){{with .S.BucketLabel}}, kept from before the bucket was renamed; "{{.}}" is also accepted{{end}}, to join: {{range .S.Join}}{{.}} {{end}}. Health score {{.S.HealthScore}} (0 is healthy), {{.S.Queued}} messages to send.</p>
{{range .S.OtherLabels}}<p class="ill">{{.From}} gossips with the cluster label "{{.Label}}" and is rejected, last at {{.Last.Format "2006-01-02 15:04:05"}}. If it is a member of this
cluster, set memberlist.cluster_label to the same value on all members.</p>
{{end}}<h2>Nodes</h2><table><thead><tr><th>Name</th><th>Address</th><th>Member</th><th>Alive</th></tr></thead>
<tbody>{{range .S.Nodes}}<tr{{if not .Alive}} class="ill"{{end}}><td>{{.Name}}</td><td>{{.Address}}</td><td>{{.Member}}</td><td>{{if .Alive}}yes{{else}}no, since {{.Since}}{{end}}</td></tr>
{{end}}</tbody></table>
<h2>Known members</h2><table><thead><tr><th>Member</th><th>State</th><th>Changed</th><th>Heartbeat (its clock)</th><th>Heard (own clock)</th><th>Version</th><th>Tokens</th></tr></thead>
<tbody>{{range .S.Entries}}<tr><td>{{.ID}}</td><td>{{.State}}</td><td>{{.Version}}</td><td>{{.Beat}}</td><td>{{.Heard}}</td><td>{{.Build}}</td><td class="n">{{.Tokens}}</td></tr>
{{end}}</tbody></table>
<h2>Counters</h2><table>{{range $name, $n := .S.Counters}}<tr><td>{{$name}}</td><td class="n">{{$n}}</td></tr>
{{end}}</table></body></html>
`))

// gossip returns the state of gossip, nil without it.
func (a *API) gossip() *ring.GossipStatus {
	if a.deps.Gossip == nil {
		return nil
	}
	return a.deps.Gossip()
}

// memberlist shows the state of gossip, or that it is not used.
func (a *API) memberlist(w http.ResponseWriter, r *http.Request) error {
	s := a.gossip()
	switch {
	case s == nil:
		writeText(w, http.StatusOK, "This instance doesn't use memberlist.")
		return nil
	case wantsJSON(r):
		return writeJSON(w, http.StatusOK, s)
	}
	w.Header().Set("Content-Type", "text/html")
	return ignoreGone(gossipPage.Execute(w, map[string]any{"Title": "Memberlist Status", "S": s}))
}
