package ring

import (
	"errors"
	"fmt"
	"strings"
)

// Roles is a set of the jobs that a member does. The zero value stands for all of them.
type Roles uint8

// The roles, which have the names of the targets of Loki's simple scalable mode.
const (
	// Read members execute the parts of queries.
	Read Roles = 1 << iota
	// Write members accept pushes and hold recent lines. Only they have tokens.
	Write
	// Backend members run the compactor and evaluate rules.
	Backend

	everyRole = Read | Write | Backend
)

var roleNames = []struct {
	role Roles
	name string
}{{Read, "read"}, {Write, "write"}, {Backend, "backend"}}

// ParseRoles returns the roles of a comma-separated list of targets. The target ui adds no role, because every member
// serves the web page.
func ParseRoles(targets string) (Roles, error) {
	var roles Roles
	for target := range strings.SplitSeq(targets, ",") {
		target = strings.TrimSpace(target)
		if target == "ui" {
			continue
		}
		var found Roles
		for _, r := range roleNames {
			if target == r.name || target == "all" {
				found |= r.role
			}
		}
		if found == 0 {
			return 0, fmt.Errorf("the target %q is not supported; use all, read, write or backend (write replaces "+
				"distributors and ingesters, read replaces queriers and frontends, backend replaces the "+
				"compactor and ruler)", target)
		}
		roles |= found
	}
	if roles == 0 {
		return 0, errors.New("the target ui cannot run alone: every member serves the web page, so use " +
			"all,ui or read,ui")
	}
	return roles, nil
}

// Has reports whether the set has one of the given roles.
func (r Roles) Has(roles Roles) bool { return r == 0 || r&roles != 0 }

// String returns the set as a value of -target.
func (r Roles) String() string {
	if r == 0 || r == everyRole {
		return "all"
	}
	var names []string
	for _, n := range roleNames {
		if r.Has(n.role) {
			names = append(names, n.name)
		}
	}
	return strings.Join(names, ",")
}
