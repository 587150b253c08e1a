package ruler

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/iolock"
	"logstore/internal/membudget"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// Ruler evaluates the rule groups that this member owns. It is safe for concurrent use.
type Ruler struct {
	// now is the clock that schedules the evaluations.
	now func() time.Time

	cfg     Config
	deps    Deps
	log     *slog.Logger
	metrics *metrics
	slots   chan struct{} // semaphore of Concurrency evaluations
	wake    chan string   // requests a synchronisation; the value is its reason
	dirty   atomic.Bool   // the state of a group has changed since the last save
	memory  groupsMemory
	// synced returns the fingerprints of the last synchronisation; it is nil before the first.
	synced atomic.Pointer[func() (map[string]string, error)]

	// storeMu serialises the calls of the Store.
	storeMu iolock.Mutex
	// syncMu serialises synchronisations. It guards the fields up to saved.
	syncMu   iolock.Mutex
	reported string // the files and errors that were logged last
	begun    bool
	files    fileGroups
	again    <-chan time.Time // fires while a change of a rule file is held back, or to retry; nil otherwise
	copies   copySearch
	saved    lastSave

	mu      sync.Mutex
	runners map[key]*runner
	stopped map[key]stoppedGroup // state of groups that were reassigned or removed
	stray   []string             // warnings about files that belong to no tenant
	// loadErrs are the errors of the last synchronisation.
	loadErrs []error
}

// New returns a ruler. It starts nothing.
func New(cfg Config, deps Deps) (*Ruler, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return &Ruler{
		cfg: cfg, deps: deps, log: deps.Logger, metrics: newMetrics(deps.Registerer, !cfg.DisableGroupLabel),
		slots: make(chan struct{}, cfg.Concurrency), wake: make(chan string, 1),
		runners: map[key]*runner{}, stopped: map[key]stoppedGroup{}, now: time.Now,
		memory: groupsMemory{quota: membudget.NewQuota(), held: map[string]int64{}},
	}, nil
}

// pausePerTenGroups is how long a request for a synchronisation waits after the last one.
const pausePerTenGroups = 200 * time.Millisecond

// Run evaluates until ctx ends. Then it cancels the running evaluations and saves the state.
func (r *Ruler) Run(ctx context.Context) error {
	r.sync(ctx, "initial")
	r.searchOldCopies()
	poll, save := time.NewTicker(r.cfg.PollInterval), time.NewTicker(dirtyPeriod)
	defer poll.Stop()
	defer save.Stop()
	compared := time.Now()
	wake, rested := r.wake, (<-chan time.Time)(nil)
	for {
		select {
		case <-ctx.Done():
			r.stopAll()
			return nil
		case <-poll.C:
			r.sync(ctx, "periodic")
		case <-r.again:
			r.sync(ctx, "periodic")
		case why := <-wake:
			// A synchronisation goes through all groups, so the more there are, the more edits must share the next one.
			wake, rested = nil, time.After(min(settled, time.Duration(r.sync(ctx, why)/10)*pausePerTenGroups))
			r.searchOldCopies()
		case <-rested:
			wake = r.wake
		case now := <-save.C:
			r.eraseOldCopies(ctx)
			if dirty := r.dirty.Swap(false); dirty || now.Sub(compared) >= statePeriod {
				r.save(ctx, dirty)
				compared = now
			}
		}
	}
}

// Changed triggers a synchronisation: the ring has changed, or another member has written a group.
func (r *Ruler) Changed(why string) {
	select {
	case r.wake <- why:
	default: // one is pending
	}
}

// save saves the state if it has changed, or if a save is due for another reason.
func (r *Ruler) save(ctx context.Context, changed bool) {
	r.syncMu.Lock()
	defer r.syncMu.Unlock()
	if !changed && !r.saveIsDueLocked(time.Now()) {
		r.metrics.stateSaved.SetToCurrentTime() // The stored state is still current.
		return
	}
	if err := r.saveState(ctx); err != nil && ctx.Err() == nil {
		r.log.Error("cannot save alert state", "err", err)
	}
}

func (r *Ruler) stopAll() {
	r.mu.Lock()
	running := slices.Collect(maps.Values(r.runners))
	r.mu.Unlock()
	for _, run := range running {
		run.cancel()
	}
	for _, run := range running {
		<-run.done
	}
	ctx, cancel := context.WithTimeout(objstore.WithUnavailableTimeout(context.Background(), objstore.UnavailableTimeout), 20*time.Second)
	defer cancel()
	r.save(ctx, true)
}

func (r *Ruler) acquire(ctx context.Context) bool {
	select {
	case r.slots <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (r *Ruler) release() { <-r.slots }

// Warnings returns warnings for users about rule files that are not evaluated.
func (r *Ruler) Warnings() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stray
}

// enabled reports whether the rules of a tenant are evaluated at all.
func (r *Ruler) enabled(id string) bool {
	if slices.Contains(r.cfg.DisabledTenants, id) {
		return false
	}
	return len(r.cfg.EnabledTenants) == 0 || slices.Contains(r.cfg.EnabledTenants, id)
}

// load reads the store.
func (r *Ruler) load(ctx context.Context, id string) loaded {
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	return r.deps.Store.load(ctx, id, false)
}

// sync reads the store, and starts, stops and replaces runners accordingly. It returns the number of groups.
func (r *Ruler) sync(ctx context.Context, why string) int {
	r.syncMu.Lock()
	defer r.syncMu.Unlock()
	r.metrics.syncs.WithLabelValues(why).Inc()
	got := r.load(ctx, "")
	if ctx.Err() != nil {
		return 0
	}
	got.later = sync.OnceValue(func() loaded { return r.load(ctx, "") })
	var held bool
	r.again = nil
	if r.files, held = r.files.settle(&got, time.Now()); held {
		r.again = time.After(settlePoll)
	} else if r.cfg.PollInterval > retryPeriod && slices.ContainsFunc(got.errs, isUnreadable) {
		r.again = time.After(retryPeriod)
	}
	r.memory.count(&got)
	want, errs := r.wanted(&got)
	got.errs = slices.DeleteFunc(append(got.errs, errs...), func(err error) bool {
		id := asLoadError(err).tenant
		return id != allTenants && id != noTenant && !r.enabled(id)
	})
	r.report(&got)
	r.metrics.known.Set(float64(got.count))
	r.metrics.loadFailures.Set(float64(len(got.errs)))
	r.metrics.owned.Set(float64(len(want)))
	r.stopOthers(ctx, want, &got)
	r.startMissing(ctx, want, &got)
	r.begun = true
	r.synced.Store(new(sync.OnceValues(got.fingerprints)))
	return got.count
}

// wanted returns the groups that this member must evaluate.
func (r *Ruler) wanted(got *loaded) (map[key]storedGroup, []error) {
	want := map[key]storedGroup{}
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(got.groups)) {
		if !r.enabled(id) {
			continue
		}
		n := 0
		for _, namespace := range slices.Sorted(maps.Keys(got.groups[id])) {
			for _, e := range got.groups[id][namespace] {
				n++
				if err := r.checkLimits(id, n, len(e.group.Rules)); err != nil {
					err = fmt.Errorf("tenant %s, namespace %s, group %s: %w", id, namespace, e.group.Name, err)
					errs = append(errs, invalidRules(id, err)...)
					continue
				}
				if r.deps.Owns(id, namespace, e.group.Name) || e.file == "" && r.deps.Differs != nil && r.deps.Differs(id) {
					want[key{id, namespace, e.group.Name}] = e
				}
			}
		}
	}
	return want, errs
}

// stopOthers stops the runners of groups that are not in want. It ends the series of removed groups with staleness
// markers, and resolves their alerts. The state of the groups is kept: for the new owner, or until a group is back.
func (r *Ruler) stopOthers(ctx context.Context, want map[key]storedGroup, got *loaded) {
	var stopped []*runner
	r.mu.Lock()
	for k, run := range r.runners {
		if _, ok := want[k]; !ok {
			delete(r.runners, k)
			stopped = append(stopped, run)
		}
	}
	r.mu.Unlock()
	if len(stopped) == 0 {
		return
	}
	reassigned := false
	for _, run := range stopped {
		run.stop()
		r.metrics.forget(run.key)
		isRemoved := !got.has(run.key) || !r.enabled(run.key.tenant)
		state := run.state()
		r.mu.Lock()
		r.stopped[run.key] = stoppedGroup{groupState: state, at: time.Now(), isRemoved: isRemoved}
		r.mu.Unlock()
		if !isRemoved {
			reassigned = true
			continue
		}
		run.record(ctx, run.eval.End(time.Now()))
		run.resolveRemoved(got)
	}
	if !reassigned {
		return
	}
	r.searchOldCopiesLocked()
	if err := r.saveState(ctx); err != nil && ctx.Err() == nil { // shutdown saves it again
		r.log.Error("cannot save state of reassigned rule groups", "err", err)
	}
}

func (l *loaded) has(k key) bool {
	return slices.ContainsFunc(l.groups[k.tenant][k.namespace], func(e storedGroup) bool { return e.group.Name == k.group })
}

// startMissing starts the groups of want that do not run, and replaces runners whose group has changed.
func (r *Ruler) startMissing(ctx context.Context, want map[key]storedGroup, got *loaded) {
	var state map[string]groupState
	for k, e := range want {
		text, err := rules.Marshal(e.group)
		if err != nil {
			r.log.Error("cannot marshal rule group", "group", k.group, "err", err)
			continue
		}
		r.mu.Lock()
		old, stopped := r.runners[k], r.stopped[k]
		delete(r.stopped, k)
		r.mu.Unlock()
		if old != nil && old.text == string(text) {
			continue
		}
		run := &runner{r: r, key: k, eval: rules.NewEvaluator(e.group, r.Options(k.tenant)), text: string(text)}
		var last time.Time
		if old != nil {
			old.stop()
			run.started = old.started
			run.record(ctx, run.eval.CopyState(old.eval, time.Now()))
			old.resolveRemoved(got) // It has kept only the alerts of rules that the new version lacks.
			run.sendDue()           // Each edit restarts the timer of publish.
		} else {
			if state == nil {
				state = r.loadState(ctx)
			}
			now := time.Now()
			s := state[k.String()]
			if !stopped.at.IsZero() && !stopped.Last.Before(s.Last) { // no other member has evaluated it since
				if s = stopped.groupState; now.Sub(s.Last) < r.cfg.ForGracePeriod {
					now = s.Last // no outage
				}
			}
			if run.eval.Restore(s.Snapshot, now) {
				r.metrics.restored.Inc()
			}
			run.started, last = cmp.Or(s.Started, now), cmp.Or(s.Last, s.Started)
			r.dirty.Store(true)
		}
		run.start(context.WithoutCancel(ctx), last)
		r.mu.Lock()
		r.runners[k] = run
		r.mu.Unlock()
	}
}

// Options returns the settings that the groups of a tenant share.
func (r *Ruler) Options(id string) rules.Options {
	return rules.Options{
		ExternalURL: r.cfg.ExternalURL, ExternalLabels: r.cfg.ExternalLabels, ResendDelay: r.cfg.ResendDelay,
		DefaultInterval: r.cfg.EvaluationInterval, OutageTolerance: r.cfg.ForOutageTolerance, GracePeriod: r.cfg.ForGracePeriod,
		QueryOffset: func() time.Duration { return r.deps.Limits.For(id).RulerEvaluationDelay },
		MaxSeries:   func() int { return r.deps.Limits.For(id).MaxQuerySeries },
		Logs:        r.deps.Logs,
		Logger:      r.log.With("tenant", id),
		DeliveredSince: func(alert labels.Labels, since time.Time) bool {
			return r.deps.DeliveredSince == nil || r.deps.DeliveredSince(id, alert, since)
		},
	}
}

const ignoredKeyMessage = "key of a rule group ignored"

// report logs the loaded files, the errors and the warnings, if they have changed.
func (r *Ruler) report(got *loaded) {
	files := got.files()
	var errs []string
	for _, err := range got.errs {
		errs = append(errs, err.Error())
	}
	var stray []string
	if len(got.stray) > 0 {
		stray = []string{got.stray.Error()}
	}
	r.mu.Lock()
	r.stray = stray
	r.loadErrs = got.errs
	r.mu.Unlock()
	warnings := got.warnings()
	reported := strings.Join(slices.Concat(files, []string{""}, errs, []string{""}, stray, warnings), "\n")
	if reported == r.reported && r.begun {
		return
	}
	r.reported = reported
	for _, err := range got.errs {
		r.log.Error(asLoadError(err).logMessage(), "err", err)
	}
	for _, w := range warnings {
		r.log.Warn(ignoredKeyMessage, "warning", w)
	}
	if len(stray) > 0 {
		r.log.Warn("rule files outside the tenant's directory ignored", "files", strings.Join(got.stray, ","), "directory", tenant.Default)
	}
	where := strings.Join(r.deps.Store.where(), "; ")
	switch {
	case got.unread() != nil: // The groups are those of an earlier load.
	case got.count > 0:
		r.log.Info("rules loaded", "groups", got.count, "tenants", len(got.groups), "files", strings.Join(files, ","), "looked_in", where)
	case len(got.errs) == 0:
		r.log.Info("no rule groups found", "looked_in", where)
	}
}
