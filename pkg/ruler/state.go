package ruler

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

const (
	// StatePrefix is the prefix of the keys of the saved state of alerts.
	StatePrefix  = "ruler-state/"
	stateSuffix  = ".json.gz"
	stateVersion = 1
	// statePeriod is how often the state is compared with the saved one, and dirtyPeriod how soon it is saved after an
	// alert has changed its state.
	statePeriod = 15 * time.Second
	dirtyPeriod = 2 * time.Second
	// stateGarbage is the age at which the saved state of another member is removed.
	stateGarbage = 24 * time.Hour
	// maxState bounds the decompressed size of a member's state.
	maxState = 1 << 30
)

// savedState is the object of one member.
type savedState struct {
	Version int                   `json:"version"`
	Saved   time.Time             `json:"saved"`
	Groups  map[string]groupState `json:"groups"`
}

// groupState is what the next owner of a group needs.
type groupState struct {
	rules.Snapshot
	// Started is when the group was first scheduled. It tells whether its first evaluation was missed.
	Started time.Time `json:"started,omitzero"`
}

// stoppedGroup is the state of a group that this member has stopped at some time.
type stoppedGroup struct {
	groupState
	at time.Time
	// isRemoved is set if no member evaluates the group any more. Its alerts have been resolved, so they are not saved.
	// They stay in memory, in case the group comes back.
	isRemoved bool
}

// stoppedRetention is how long the alerts of a stopped group wait for its next owner.
func (r *Ruler) stoppedRetention() time.Duration {
	return max(r.cfg.ForOutageTolerance, r.cfg.PollInterval)
}

func (k key) String() string {
	return url.PathEscape(k.tenant) + "/" + url.PathEscape(k.namespace) + "/" + url.PathEscape(k.group)
}

func stateKey(member string) string { return StatePrefix + url.PathEscape(member) + stateSuffix }

// lastSave describes the state that was saved last.
type lastSave struct {
	at time.Time
	// progress is Ruler.progress at that time.
	progress  map[string]int64
	hasAlerts bool
}

// progress returns the time of the last evaluation of each group whose next owner needs it: to catch up on recording
// rules, or to go on with the timer of an alert. The other groups change their state only when an alert does.
func (r *Ruler) progress() map[string]int64 {
	r.mu.Lock()
	running := slices.Collect(maps.Values(r.runners))
	r.mu.Unlock()
	progress := map[string]int64{}
	for _, run := range running {
		if last, counts := run.eval.Progress(); counts {
			progress[run.key.String()] = last.UnixMilli()
		}
	}
	return progress
}

// saveIsDueLocked reports whether the state must be saved although no alert has changed.
func (r *Ruler) saveIsDueLocked(now time.Time) bool {
	// Other members remove a state that is older than stateGarbage.
	maxAge := stateGarbage / 4
	if r.saved.hasAlerts {
		// After a crash, the next owner counts the age of the state as a part of the outage.
		maxAge = min(maxAge, max(statePeriod, r.cfg.ForOutageTolerance/12))
	}
	r.mu.Lock()
	running := slices.Collect(maps.Values(r.runners))
	r.mu.Unlock()
	// One confirmed resolution is enough, because the save confirms those of the other groups.
	return now.Sub(r.saved.at) >= maxAge || !maps.Equal(r.progress(), r.saved.progress) ||
		r.saved.hasAlerts && slices.ContainsFunc(running, (*runner).confirmResolutions)
}

// saveState uploads the state of this member's groups, and of those that it has stopped recently.
func (r *Ruler) saveState(ctx context.Context) error {
	if r.deps.State == nil {
		return nil
	}
	now := time.Now()
	saved := lastSave{at: now, progress: r.progress()}
	state := savedState{Version: stateVersion, Saved: now.UTC(), Groups: map[string]groupState{}}
	r.mu.Lock()
	for k, s := range r.stopped {
		if now.Sub(s.at) > r.stoppedRetention() {
			delete(r.stopped, k)
			continue
		}
		if s.isRemoved {
			s.Snapshot = s.HistoryOnly()
		}
		state.Groups[k.String()] = s.groupState
	}
	running := slices.Collect(maps.Values(r.runners))
	r.mu.Unlock()
	for _, run := range running {
		state.Groups[run.key.String()] = run.state()
	}
	if len(state.Groups) == 0 && r.saved.at.IsZero() {
		return nil
	}
	for _, g := range state.Groups {
		saved.hasAlerts = saved.hasAlerts || g.HasAlerts()
	}
	if err := r.putState(ctx, stateKey(r.cfg.Member), state); err != nil {
		r.saved.at = time.Unix(0, 0) // The next comparison finds the save overdue.
		return err
	}
	r.saved = saved
	r.metrics.stateSaved.Set(float64(now.UnixNano()) / 1e9)
	return nil
}

func (r *Ruler) putState(ctx context.Context, key string, state savedState) error {
	var b bytes.Buffer
	zw := gzip.NewWriter(&b)
	if err := json.NewEncoder(zw).Encode(state); err != nil {
		return fmt.Errorf("cannot encode the state of alerts: %w", err)
	}
	if err := zw.Close(); err != nil {
		return fmt.Errorf("cannot encode the state of alerts: %w", err)
	}
	if err := r.deps.State.Put(ctx, key, b.Bytes()); err != nil {
		return fmt.Errorf("cannot save the state of alerts: %w", err)
	}
	return nil
}

// loadState returns the latest state of each group that any member has saved. Unreadable objects are skipped.
func (r *Ruler) loadState(ctx context.Context) map[string]groupState {
	if r.deps.State == nil {
		return map[string]groupState{}
	}
	states, _ := r.readStates(ctx, r.log)
	return latestStates(states)
}

// readStates returns the saved states by their keys, and whether the bucket has answered all requests for them.
func (r *Ruler) readStates(ctx context.Context, log *slog.Logger) (states map[string]savedState, complete bool) {
	var infos []objstore.ObjectInfo
	err := r.deps.State.List(ctx, StatePrefix, func(info objstore.ObjectInfo) error {
		if strings.HasSuffix(info.Key, stateSuffix) {
			infos = append(infos, info)
		}
		return nil
	})
	if err != nil {
		log.Warn("cannot list saved alert state, pending periods may restart",
			"bucket", r.deps.State.Name(), "err", err)
	}
	states = map[string]savedState{}
	complete = err == nil
	for _, info := range infos {
		if time.Since(info.ModTime) > stateGarbage && info.Key != stateKey(r.cfg.Member) {
			if err := r.deps.State.Delete(ctx, info.Key); err != nil {
				r.log.Warn("cannot remove stale alert state", "key", info.Key, "err", err)
			}
			continue
		}
		body, err := r.deps.State.Get(ctx, info.Key)
		if errors.Is(err, objstore.ErrNotFound) {
			continue
		}
		complete = complete && err == nil
		var state savedState
		if err == nil {
			state, err = decodeState(body)
		}
		if err != nil {
			log.Warn("cannot read saved alert state, pending periods may restart", "key", info.Key, "err", err)
			continue
		}
		states[info.Key] = state
	}
	return states, complete
}

// latestStates returns the state of each group with the latest evaluation. Of two copies of that evaluation it prefers
// one that still has its alerts.
func latestStates(states map[string]savedState) map[string]groupState {
	latest := map[string]groupState{}
	for _, key := range slices.Sorted(maps.Keys(states)) {
		for k, s := range states[key].Groups {
			other, ok := latest[k]
			if !ok || s.Last.After(other.Last) || s.Last.Equal(other.Last) && s.HasAlerts() && !other.HasAlerts() {
				latest[k] = s
			}
		}
	}
	return latest
}

func decodeState(body []byte) (savedState, error) {
	var state savedState
	zr, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return state, err
	}
	text, err := io.ReadAll(io.LimitReader(zr, maxState))
	if err != nil {
		return state, err
	}
	if err := json.Unmarshal(text, &state); err != nil {
		return state, err
	}
	if state.Version != stateVersion {
		return state, fmt.Errorf("unsupported alert state version %d, expected %d", state.Version, stateVersion)
	}
	return state, nil
}
