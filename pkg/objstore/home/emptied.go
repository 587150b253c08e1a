package home

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"logstore/internal/atomicfile"
	"logstore/pkg/objstore"
)

// An emptied home is noticed as an emptied bucket of logs is (shipper/emptied.go): by a marker object and a local file.
// The file lists the objects that this member has seen. A missing one is lost if the marker has gone, too. Otherwise
// somebody has removed it on purpose. The record cannot be that marker, because members write it again.
//
// A lost object stays in listings, and reading it fails, so its reader keeps the last version. The loss ends when the
// objects are back, or when the operator removes the file.

// markerFile is the content of Config.MarkerFile.
type markerFile struct {
	Version int      `json:"version"`
	Store   string   `json:"store"`
	Keys    []string `json:"keys"`
}

// visitor gets the objects of a listing.
type visitor = func(objstore.ObjectInfo) error

// seenLoss is the value of Home.lastSeen during a loss.
const seenLoss = "loss"

var errEmptied = errors.New("the object store has lost rules, as if it was emptied, replaced or unmounted; restore " +
	"them, or accept the loss by removing the marker file that the store's log names")

func (h *Home) markerKey() string { return Prefix + h.cfg.Name + ".marker" }

// IsMarked reports whether the home has the marker object. A store that hides the object never gets one.
func (h *Home) IsMarked(ctx context.Context) (bool, error) {
	_, err := h.Stat(ctx, h.markerKey())
	if errors.Is(err, objstore.ErrNotFound) || objstore.IsDenied(err) {
		return false, nil
	}
	return err == nil, err
}

// isWatched reports whether this process looks for lost objects. Commands and read-only stores do not.
func (h *Home) isWatched() bool { return h.cfg.MarkerFile != "" && h.cluster.Load() != nil }

func (h *Home) readMarkerFile() (seen markerFile) {
	text, _ := os.ReadFile(h.cfg.MarkerFile) // An absent or damaged file lists nothing.
	_ = json.Unmarshal(text, &seen)
	return seen
}

// lostKeys returns the keys of the missing objects, if these are lost. After a change of the store, decide.go judges.
func (h *Home) lostKeys(ctx context.Context, isMissing func(key string) bool) ([]string, error) {
	seen := h.readMarkerFile()
	missing := slices.DeleteFunc(seen.Keys, func(key string) bool { return !isMissing(key) })
	if len(missing) == 0 || seen.Store != h.Name() {
		return nil, nil
	}
	if isMarked, err := h.IsMarked(ctx); isMarked || err != nil {
		return nil, err
	}
	return missing, nil
}

// listWithLost lists the objects below a prefix, and then the lost ones. A listing of all items updates the marker.
func (h *Home) listWithLost(ctx context.Context, prefix string, list func(visitor) error, fn visitor) error {
	var keys []string
	err := list(func(info objstore.ObjectInfo) error {
		if h.cfg.Watches(info.Key) {
			keys = append(keys, info.Key)
		}
		return fn(info)
	})
	if err != nil {
		return err
	}
	slices.Sort(keys)
	lost, err := h.lostKeys(ctx, func(key string) bool {
		_, isListed := slices.BinarySearch(keys, key)
		return strings.HasPrefix(key, prefix) && !isListed
	})
	for _, key := range lost {
		err = cmp.Or(err, fn(objstore.ObjectInfo{Key: key, ModTime: time.Now()})) // No cached version is that new.
	}
	switch {
	case len(lost) > 0 && h.lastSeen.Swap(seenLoss) != seenLoss:
		h.logger.Error("object store has lost rules; if this is intended, remove the marker file",
			"bucket", h.Name(), "marker_file", h.cfg.MarkerFile)
	case len(lost) == 0 && err == nil && prefix == h.cfg.Items.(Objects).Prefix:
		h.mark(ctx, keys)
	}
	return err
}

// mark writes the marker object and the file, from the first item on. It does nothing while the items stay the same:
// a bucket that is being emptied may lose the marker long before them.
func (h *Home) mark(ctx context.Context, keys []string) {
	text, _ := json.Marshal(markerFile{Version: version, Store: h.Name(), Keys: keys}) // Strings cannot fail.
	isUnused := len(keys) == 0 && h.readMarkerFile().Version == 0
	if h.Unsettled() != nil || h.lastSeen.Swap(string(text)) == string(text) || isUnused {
		return
	}
	isMarked, err := h.IsMarked(ctx)
	if err == nil && !isMarked {
		err = writeJSON(ctx, h.Unwrap(), h.markerKey(), map[string]int{"version": version})
	}
	if err == nil {
		err = atomicfile.Replace(h.cfg.MarkerFile, text, 0o600)
	}
	if err != nil && !takesNoWrites(err) {
		h.lastSeen.Store("") // The next listing tries again.
		h.logger.Warn("cannot write marker file, so logstore will not notice lost rules", "err", err)
	}
}

// prepareRemoval renews a marker that has expired, so that a removal does not pass for a loss. During a loss it
// fails: the peers would keep the object.
func (h *Home) prepareRemoval(ctx context.Context) error {
	if isMarked, err := h.IsMarked(ctx); isMarked || err != nil {
		return err
	}
	h.lastSeen.Store("")
	err := h.List(ctx, h.cfg.Items.(Objects).Prefix, func(objstore.ObjectInfo) error { return nil })
	if h.lastSeen.Load() == seenLoss {
		return fmt.Errorf("%w: %w", ErrUnsettled, errEmptied)
	}
	return err
}
