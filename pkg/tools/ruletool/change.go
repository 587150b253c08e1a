package ruletool

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// groupID identifies a group of a tenant.
type groupID struct {
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
}

func (id groupID) String() string { return id.Namespace + "/" + id.Group }

// Change is a difference between a stored group and the files.
type Change struct {
	// Action is add, change or remove, or keep for a group of the store's own files.
	Action string `json:"action"`
	groupID
	// Lines are the lines of YAML that go and come, each after "-" or "+", and the names of their rules after a space.
	Lines []string `json:"lines"`

	// from is the stored group, and to the group of the files. Either may be nil.
	from, to *rules.Group
}

// storedGroups returns the groups of one namespace or of all, and the text of the listing.
func (s *remoteFlags) storedGroups(
	ctx context.Context, io *cli.IO, namespace ...string,
) (groups map[groupID]*rules.Group, listing string, err error) {
	text, err := s.request(ctx, io, http.MethodGet, nil, namespace...)
	if err != nil && !isRefusal(err, ruler.ErrNoGroups.Error()) {
		return nil, "", err
	}
	var namespaces map[string][]rules.Group
	if err := rules.Decode(text, &namespaces); err != nil {
		return nil, "", fmt.Errorf("the answer is not a list of rule groups, check -addr: %w", err)
	}
	groups = map[groupID]*rules.Group{}
	for name, list := range namespaces {
		for i := range list {
			groups[groupID{name, list[i].Name}] = &list[i]
		}
	}
	return groups, string(text), nil
}

func isRefusal(err error, text string) bool {
	refused, ok := errors.AsType[*client.StatusError](err)
	return ok && strings.Contains(refused.Message, text)
}

// gainersFirst orders changes so that a rule which moves is always in some group: otherwise the store would resolve its
// alerts. If groups exchange rules, no order achieves that for all of them. Removals come last.
func gainersFirst(changes []*Change) (ordered []*Change) {
	gainers := map[string][]*Change{}
	for _, c := range changes {
		for _, rule := range c.to.MissingIn(c.from) {
			gainers[rule] = append(gainers[rule], c)
		}
	}
	var removals []*Change
	visited := map[*Change]bool{}
	var visit func(c *Change)
	visit = func(c *Change) {
		if visited[c] {
			return
		}
		visited[c] = true
		if c.to == nil {
			removals = append(removals, c)
			return
		}
		for _, rule := range c.from.MissingIn(c.to) {
			for _, gainer := range gainers[rule] {
				visit(gainer)
			}
		}
		ordered = append(ordered, c)
	}
	for _, c := range changes {
		visit(c)
	}
	return append(ordered, removals...)
}

// apply stores or removes a group.
func (s *remoteFlags) apply(ctx context.Context, io *cli.IO, c *Change) error {
	if c.to == nil {
		if _, err := s.request(ctx, io, http.MethodDelete, nil, c.Namespace, c.Group); err != nil {
			return fmt.Errorf("group %s: %w", c.Group, err)
		}
		io.Notef("removed %s", c.groupID)
		return nil
	}
	text, err := rules.Marshal(c.to)
	if err == nil {
		_, err = s.request(ctx, io, http.MethodPost, text, c.Namespace)
	}
	if err != nil {
		return fmt.Errorf("group %s: %w", c.Group, err)
	}
	for _, w := range warnings(*c.to) {
		io.Notef("warning: %v", w)
	}
	io.Notef("stored %s", c.groupID)
	return nil
}
