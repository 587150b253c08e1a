package pushtool

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"logstore/internal/atomicfile"
	"logstore/pkg/tools/logfile"
)

// pushState saves how much of each file of a push was stored, so that the same command resumes there after an interruption.
// It is in the user's cache directory while a push runs; without such a directory, nothing is saved.
type pushState struct {
	path  string
	saved time.Time
	Files map[string]int64 `json:"files"`
}

// saveEvery is how often the state is saved.
const saveEvery = 2 * time.Second

// openPushState finds the state of an interrupted push of the same files to the same streams.
func openPushState(address, tenant, labels string, files []logfile.Found) *pushState {
	dir, err := os.UserCacheDir()
	if err != nil || len(files) == 0 {
		return nil
	}
	h := sha256.New()
	fmt.Fprintln(h, address, tenant, labels)
	for _, f := range files {
		path, err := filepath.Abs(f.Path)
		if err != nil {
			return nil
		}
		fmt.Fprintln(h, path, f.First)
	}
	s := &pushState{path: filepath.Join(dir, "logstore", "push-"+hex.EncodeToString(h.Sum(nil)[:12])+".json"), saved: time.Now()}
	if text, err := os.ReadFile(s.path); err == nil {
		_ = json.Unmarshal(text, s) // a damaged state is ignored
	}
	if s.Files == nil {
		s.Files = map[string]int64{}
	}
	return s
}

// done returns how much of a file's text was stored before.
func (s *pushState) done(path string) int64 {
	if s == nil {
		return 0
	}
	return s.Files[path]
}

// note records what was stored.
func (s *pushState) note(read map[string]int64) {
	if s == nil || len(read) == 0 {
		return
	}
	maps.Copy(s.Files, read)
	if time.Since(s.saved) >= saveEvery {
		s.save()
	}
}

// save writes the state. Without it, the next push only takes longer, since it starts from the beginning.
func (s *pushState) save() {
	if s == nil || len(s.Files) == 0 {
		return
	}
	s.saved = time.Now()
	if text, err := json.Marshal(s); err == nil && os.MkdirAll(filepath.Dir(s.path), 0o700) == nil {
		_ = atomicfile.Replace(s.path, text, 0o600)
	}
}

// remove deletes the state of a complete push.
func (s *pushState) remove() {
	if s != nil {
		_ = os.Remove(s.path)
	}
}
