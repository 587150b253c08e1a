package home

import (
	"context"
	"slices"
	"sync"
	"time"

	"logstore/pkg/objstore"
)

// clockMargin allows for wrong clocks, and for writes that were under way when the state left a store.
const clockMargin = time.Minute

// finding is what one store says about the state.
type finding struct {
	Store
	record
	// err is set if the store could not be read. The other fields then say nothing.
	err error
	// ours is set if the record is known to belong to this installation.
	ours bool
	// items are read only where the record does not say enough. oldCopy is set if they are left from an earlier stay.
	items   map[string]Item
	oldCopy bool
	// dispute says why a home with this cluster's label may belong to another cluster (labels.go).
	dispute error
}

// survey has the findings in all stores that may have the state.
type survey struct {
	configured *finding
	// all begins with configured. index is the one of Config.Index, if there is one.
	all   []*finding
	index *finding
	// holders are the stores in which the state of this installation lives, and strangers those with any other state.
	holders, strangers []*finding
	// remainder is this member's directory, if the home still lacks its items.
	remainder *finding
}

func (s *survey) find(is func(*finding) bool) *finding {
	if i := slices.IndexFunc(s.all, is); i >= 0 {
		return s.all[i]
	}
	return nil
}

func (s *survey) named(name string) *finding {
	return s.find(func(f *finding) bool { return f.Name() == name })
}

// survey reads the records of the stores that the configuration names, and of those to which these records lead.
func (h *Home) survey(ctx context.Context) *survey {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	s := h.lookAtNamedStores(ctx)
	if s.configured.State != stateHome {
		h.followRecords(ctx, s)
	}
	s.findHolders()
	s.remainder = h.findRemainder(ctx, s)
	if onlyEmpty := len(s.all) == 1 && s.configured.State == ""; !onlyEmpty && !s.isAtHome() {
		h.readItemsThatDecide(ctx, s)
	}
	return s
}

func (h *Home) lookAtNamedStores(ctx context.Context) *survey {
	s := &survey{configured: h.look(ctx, h.configured())}
	others := h.cfg.Stores[1:]
	s.all = append([]*finding{s.configured}, make([]*finding, len(others))...)
	var reads sync.WaitGroup
	for i, store := range others {
		reads.Go(func() { s.all[1+i] = h.look(ctx, store) })
	}
	reads.Wait()
	s.index = s.named(h.cfg.Index)
	return s
}

// followRecords adds the stores to which the records of this installation lead. No other store that the configuration
// only defines is read: it may belong to anybody.
func (h *Home) followRecords(ctx context.Context, s *survey) {
	for i := 0; i < len(s.all); i++ {
		from := s.all[i]
		// This installation may have written the record of a current store under another label.
		mayBeOurs := from.ours || from == s.configured || from == s.index
		if !mayBeOurs || from.To == "" {
			continue
		}
		if to := h.include(ctx, s, from.To); to != nil && from.ours && to.ID == from.ID {
			to.ours = true
		}
	}
}

// include returns the finding in the store with a name, which it adds to the survey if necessary. It returns nil if the
// configuration does not define that store.
func (h *Home) include(ctx context.Context, s *survey, name string) *finding {
	if f := s.named(name); f != nil {
		return f
	}
	b := h.cfg.Open(name)
	if b == nil {
		return nil
	}
	f := h.look(ctx, Store{Bucket: b})
	s.all = append(s.all, f)
	return f
}

func (s *survey) findHolders() {
	s.holders, s.strangers = nil, nil
	for _, f := range s.all {
		switch {
		case !s.holds(f):
		case f.ours || f == s.configured && f.State == stateHome: // Clusters with the same home share their state.
			s.holders = append(s.holders, f)
		default:
			s.strangers = append(s.strangers, f)
		}
	}
}

// readItemsThatDecide reads the items of the stores whose records do not say enough.
func (h *Home) readItemsThatDecide(ctx context.Context, s *survey) {
	for _, f := range s.all {
		if f.err == nil && (f == s.configured || f.State == "" && !f.Private) {
			h.lookAtItems(ctx, f)
		}
	}
	if from, to := s.source(), s.configured; from != to && len(to.items) > 0 && !to.oldCopy {
		from.items, from.err = h.readItems(ctx, from.Bucket)
	}
}

// look reads the record of a store.
func (h *Home) look(ctx context.Context, store Store) *finding {
	// A store that answers with errors would be asked again for minutes.
	ctx, cancel := context.WithTimeout(ctx, objstore.UnavailableTimeout)
	defer cancel()
	f := &finding{Store: store}
	f.record, f.err = h.readRecord(ctx, store.Bucket)
	hadNoLabel := store.Private && f.Cluster == "" // A member keeps its directory when it joins a cluster.
	f.ours = f.State != "" && (f.Cluster == h.cfg.Cluster || f.hadLabel(h.cfg.Cluster) || hadNoLabel)
	if f.dispute = h.dispute(ctx, f); f.dispute != nil {
		f.ours = false
	}
	return f
}

func (h *Home) lookAtItems(ctx context.Context, f *finding) {
	f.items, f.err = h.readItems(ctx, f.Bucket)
	if objstore.IsDenied(f.err) && f.Name() != h.configured().Name() {
		f.err = nil // No member has written items that the credentials do not cover.
	}
	h.findOldCopy(ctx, f)
}

// findOldCopy sets oldCopy for a store whose items have been read.
func (h *Home) findOldCopy(ctx context.Context, f *finding) {
	f.oldCopy = f.State == stateArriving
	hadState := f.State == stateLeft || f.State == stateHome
	if f.err == nil && f.State == stateElsewhere && f.ours {
		hadState, f.err = h.isMirror(ctx, f.Bucket)
	}
	if f.err != nil || !hadState {
		return
	}
	// After a rollback, Loki or an earlier release may have written to a store that the state had left.
	var recorded objstore.ObjectInfo
	recorded, f.err = f.Stat(ctx, h.recordKey())
	f.oldCopy = true
	for _, item := range f.items {
		f.oldCopy = f.oldCopy && !item.Changed.After(recorded.ModTime.Add(clockMargin))
	}
}

// holds reports whether a store has the current items of some state: it is their home and no record tells of a later
// one, or they are on their way from there.
func (s *survey) holds(f *finding) bool {
	to := s.named(f.To)
	onTheirWay := f.State == stateLeft && to != nil && to.State == stateArriving && to.ID == f.ID && to.Epoch <= f.Epoch
	isLater := func(g *finding) bool {
		return g.ID == f.ID && g.Epoch > f.Epoch && g.State != stateArriving && g.To != f.Name()
	}
	return (f.State == stateHome || onTheirWay) && s.find(isLater) == nil
}

// isAtHome reports whether the configured store has the state.
func (s *survey) isAtHome() bool {
	return s.configured.State == stateHome && slices.Contains(s.holders, s.configured)
}

// source returns the store from which the state is read until a move has ended, or a doubt.
func (s *survey) source() *finding {
	if s.remainder != nil {
		return s.remainder
	}
	if len(s.holders) == 1 {
		return s.holders[0]
	}
	if i := slices.IndexFunc(s.strangers, (*finding).isDisputed); i >= 0 && len(s.holders) == 0 {
		return s.strangers[i] // If the cluster was only renamed, its deleted lines must stay hidden.
	}
	return s.configured
}
