package server

import "sync"

// States holds the state of each service, for /services.
type States struct{ byName sync.Map }

// Set sets the state of a service.
func (s *States) Set(name, state string) { s.byName.Store(name, state) }

// All returns the states by service.
func (s *States) All() map[string]string {
	out := map[string]string{}
	for name, state := range s.byName.Range {
		out[name.(string)] = state.(string)
	}
	return out
}
