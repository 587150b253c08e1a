package ruletool

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// remoteFlags are the flags for the connection to a running store.
type remoteFlags struct {
	flags client.Flags
	json  bool
	// opened is kept, so that all requests of a command share a connection.
	opened *client.Client
	// listing has the parameters of each GET.
	listing url.Values
}

// register adds the flags of every client, and the former names of -addr and -org-id.
func (s *remoteFlags) register(set *flag.FlagSet) {
	s.flags.Register(set)
	set.Func("url", "alias for -addr: the `ADDRESS` of the store", func(text string) error { return set.Set("addr", text) })
	set.Func("tenant", "alias for -org-id: the `TENANT` of the rules", func(text string) error { return set.Set("org-id", text) })
	set.BoolVar(&s.json, "json", false, "write JSON")
}

func (s *remoteFlags) client(to *cli.IO) (_ *client.Client, err error) {
	if s.opened == nil {
		if s.opened, err = s.flags.Client(to, false); err != nil {
			return nil, cli.Usagef("%w", err)
		}
	}
	return s.opened, nil
}

// request sends a request and returns the answer's body.
func (s *remoteFlags) request(ctx context.Context, to *cli.IO, method string, body []byte, parts ...string) ([]byte, error) {
	c, err := s.client(to)
	if err != nil {
		return nil, err
	}
	path := "/loki/api/v1/rules"
	for _, p := range parts {
		if p = url.PathEscape(p); p == "." || p == ".." { // Earlier releases have stored such names.
			p = strings.Repeat("%2E", len(p))
		}
		path += "/" + p
	}
	r := client.Request{Method: method, Path: path, Body: body}
	r.Header = http.Header{"Content-Type": {"application/yaml"}}
	if method == http.MethodGet {
		r.Query = s.listing
	}
	text, _, err := c.Do(ctx, r)
	return text, client.Advise(err)
}

// show writes the answer of a path as YAML, or as JSON.
func (s *remoteFlags) show(ctx context.Context, to *cli.IO, path []string) error {
	text, err := s.request(ctx, to, http.MethodGet, nil, path...)
	groups := listedGroups(text)
	for _, w := range warnings(groups...) {
		to.Notef("warning: %v", w)
	}
	s.warnIfUnheard(ctx, to, groups)
	if err == nil && !s.json {
		_, err = to.Stdout.Write(text)
	}
	if err != nil || !s.json {
		return err
	}
	var v any
	if err := rules.Decode(text, &v); err != nil {
		return err
	}
	return to.JSON(v)
}

// listedGroups returns the groups in an answer of the store, which has namespaces or a single group.
func listedGroups(text []byte) (groups []rules.Group) {
	var single rules.Group
	if rules.Decode(text, &single) == nil {
		return []rules.Group{single}
	}
	var namespaces map[string][]rules.Group
	_ = rules.Decode(text, &namespaces) // An answer that is not understood is still shown.
	for _, name := range slices.Sorted(maps.Keys(namespaces)) {
		groups = append(groups, namespaces[name]...)
	}
	return groups
}

const remoteHelp = "The store's address comes from -addr or $LOKI_ADDR, the tenant from -org-id or $LOKI_ORG_ID; -url and $LOGSTORE_URL, -tenant and $LOGSTORE_TENANT are aliases."

// remoteCommands returns the commands for a running store.
func remoteCommands() []*cli.Command {
	s := &remoteFlags{}
	return []*cli.Command{
		{
			Name: "list", Args: "[NAMESPACE]", Summary: "show the rule groups of a running store", Help: remoteHelp, Flags: s.register,
			Run: s.show,
		},
		{
			Name: "get", Args: "NAMESPACE GROUP", Summary: "show one rule group of a running store", Help: remoteHelp, Flags: s.register,
			Run: s.show,
		},
		{
			Name: "set", Args: "NAMESPACE FILE...", Summary: "upload rule groups from files to a running store",
			Help: "A file contains a list of groups, or a single group. Groups of the same name are replaced,\n" +
				"and others are unchanged. Nothing is stored if a file is invalid.\n\n" + remoteHelp,
			Flags: s.register,
			Run:   s.set,
		},
		{
			Name: "delete", Args: "NAMESPACE [GROUP]", Summary: "remove a rule group, or a whole namespace, from a running store", Help: remoteHelp, Flags: s.register,
			Run: func(ctx context.Context, io *cli.IO, args []string) error {
				if _, err := s.request(ctx, io, http.MethodDelete, nil, args...); err != nil {
					return err
				}
				io.Notef("removed %s", strings.Join(args, "/"))
				return nil
			},
		},
		searchesCommand(),
	}
}

func (s *remoteFlags) set(ctx context.Context, io *cli.IO, args []string) error {
	var changes []*Change
	for _, file := range args[1:] {
		groups, err := groupsOf(file)
		if err == nil && len(groups) == 0 {
			err = errors.New("no rule groups")
		}
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		for _, g := range groups {
			changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.Group == g.Name })
			changes = append(changes, &Change{groupID: groupID{args[0], g.Name}, to: &g})
		}
	}
	if len(changes) > 1 {
		// The stored groups only decide the order, so a user who may not list them can still store others.
		stored, _, _ := s.storedGroups(ctx, io, args[0])
		for _, c := range changes {
			c.from = stored[c.groupID]
		}
	}
	for _, c := range gainersFirst(changes) {
		if err := s.apply(ctx, io, c); err != nil {
			return err
		}
	}
	return nil
}

// groupsOf reads a file of groups, or of one group alone.
func groupsOf(file string) ([]rules.Group, error) {
	text, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return nil, err
	}
	if g, err := rules.DecodeGroup(text); err == nil && g.Name != "" {
		if errs := g.Validate(); len(errs) > 0 {
			return nil, errs[0]
		}
		return []rules.Group{g}, nil
	}
	files, errs := rules.ParseFile(text)
	if len(errs) > 0 {
		return nil, errs[0]
	}
	return rules.Groups(files), nil
}
