// Package tenant carries a tenant id in a context. It also has the rules of the X-Scope-OrgID header: which characters
// an id may have, and how a request names several tenants at once ("a|b").
//
// An id is checked when it is used, not when it is put into the context. So each caller can answer with its own status.
package tenant
