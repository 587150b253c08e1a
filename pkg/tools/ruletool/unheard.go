package ruletool

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// warnIfUnheard warns of alerting rules in a store that has no Alertmanager. The store itself warns of an Alertmanager
// that fails.
func (s *remoteFlags) warnIfUnheard(ctx context.Context, to *cli.IO, groups []rules.Group) {
	alerts := slices.ContainsFunc(groups, func(g rules.Group) bool {
		return slices.ContainsFunc(g.Rules, func(r rules.Rule) bool { return r.Alert != "" })
	})
	c, err := s.client(to)
	if !alerts || err != nil {
		return
	}
	// Loki does not have this route, so an error means nothing.
	text, _, err := c.Do(ctx, client.Request{Method: http.MethodGet, Path: "/logstore/api/v1/features"})
	features := struct{ Alertmanager bool }{Alertmanager: true}
	if err == nil && json.Unmarshal(text, &features) == nil && !features.Alertmanager {
		to.Notef("warning: notifications are not delivered: no Alertmanager is configured; set ruler.alertmanager_url")
	}
}
