//go:build linux

package model

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"logstore/pkg/wal"
)

// opPowerFailure kills all members of a calm cluster at once, and drops every byte of their write-ahead logs that was
// not synced, and every such change of a bucket in a directory. All acknowledged lines stay required. With several
// replicas, the last push is a second ago.
const opPowerFailure = "power-failure"

// drawPowerFailures draws a history in which the power fails right after pushes, and after checkpoints, flushes
// and clean stops.
func drawPowerFailures(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 17))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.Members = 1 + int(seed%3)
	c.Settings, c.Expiry = Settings{Replicas: min(c.Members, 1+int(seed%2))}, Expiry{}
	c.Bucket = []string{"local", "s3", "shared"}[seed%3]

	d := newDrawer(r, h)
	for round := range 4 {
		d.add(Op{Kind: opSettle})
		d.push()
		d.add(Op{Kind: opSleep, Sleep: oneOf(r, 0, 0, 3*time.Minute)})
		if r.IntN(3) == 0 {
			d.add(Op{Kind: opFlush, Members: d.one()})
		}
		if round == 2 {
			d.add(Op{Kind: opStop, Members: d.all()}, Op{Kind: opStart, Members: d.all()}, Op{Kind: opSettle})
		}
		d.push()
		d.add(Op{Kind: opPowerFailure}, Op{Kind: opSettle}, Op{Kind: opCheck})
	}
	h.Ops = d.ops
	return h
}

func (w *world) failPower() {
	if !w.calm() {
		return
	}
	if w.cfg.Members > 1 && w.cfg.Replicas > 1 {
		time.Sleep(time.Second)
		w.count("power failures with several replicas")
	} else {
		w.count("power failures with one replica")
	}
	writers := w.indexes()[:w.cfg.Members]
	w.atRest(func() {
		var disks []*syncedLogs
		for _, i := range writers {
			disks = append(disks, w.members[i].process.logs)
		}
		w.injectAtRest(Op{Kind: opKill, Members: writers})
		for i, logs := range disks {
			w.must(logs.dropUnsynced(w.members[i].disk.dir))
			w.members[i].copies++
		}
		if w.cfg.Bucket != "s3" {
			w.dropUnsyncedObjects(w.bucketDir(w.members[0]))
		}
	})
}

// syncedLogs is the file system of a process's write-ahead logs. It knows what a power failure would leave of the
// segments that the process has created.
type syncedLogs struct {
	wal.FS
	// dir is the directory of the disk.
	dir string

	mu       sync.Mutex
	segments map[string]*syncedSegment
}

type syncedSegment struct {
	size int64
	// isNamed is set once the directory was synced.
	isNamed bool
}

func newSyncedLogs(d disk) *syncedLogs {
	return &syncedLogs{FS: wal.OS, dir: d.dir, segments: map[string]*syncedSegment{}}
}

func (s *syncedLogs) Create(name string) (wal.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.FS.Create(name)
	if err != nil {
		return nil, err
	}
	s.segments[name] = &syncedSegment{}
	return syncedFile{File: f, logs: s, name: name}, nil
}

func (s *syncedLogs) SyncFile(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	info, err := os.Stat(name)
	if segment := s.segments[name]; err == nil && segment != nil {
		segment.size = info.Size()
	}
	return err
}

func (s *syncedLogs) SyncDir(dir string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, segment := range s.segments {
		segment.isNamed = segment.isNamed || filepath.Dir(name) == dir
	}
	return s.FS.SyncDir(dir)
}

// dropUnsynced cuts the segments on a copy of the disk.
func (s *syncedLogs) dropUnsynced(copied string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return filepath.WalkDir(copied, func(path string, _ fs.DirEntry, err error) error {
		switch segment := s.segments[s.dir+strings.TrimPrefix(path, copied)]; {
		case err != nil || segment == nil:
			return err
		case segment.isNamed:
			return os.Truncate(path, segment.size)
		default:
			return os.Remove(path)
		}
	})
}

type syncedFile struct {
	wal.File
	logs *syncedLogs
	name string
}

// Sync does not fail for a file that an operator has removed, as fsync does not.
func (f syncedFile) Sync() error {
	if err := f.logs.SyncFile(f.name); !os.IsNotExist(err) {
		return err
	}
	return nil
}
