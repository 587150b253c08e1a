package ingester

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/background"
	"logstore/internal/diskbudget"
	"logstore/internal/monotime"
	"logstore/pkg/wal"
)

// logs owns the three write-ahead logs and their disk. It writes records, knows which writes are in flight, and removes
// the segments that it is told to remove. Which segments the chunks need is for walTruncator to say.
type logs struct {
	cfg *Config
	// budget, identity and onLost are Deps.Disk, Deps.Identity and Deps.LogsLost. Each may be nil.
	budget   *diskbudget.Budget
	identity *wal.Identity
	onLost   func()
	// isReplicated is Deps.IsReplicated.
	isReplicated func() bool
	// flushes is told when the disk has space again.
	flushes *flushQueue
	metrics *metrics
	log     *slog.Logger

	// These are the logs "data", "parts" and "marks". They are nil unless the logs are enabled.
	data        *wal.Log
	checkpoints *wal.Log
	flushed     *wal.Log

	// inflight counts the pushes that are logged and not yet appended to their streams.
	inflight inflightAppends
	// inflightCheckpoints counts writes to the log of checkpoints that no chunk refers to yet.
	inflightCheckpoints inflightAppends
	flushedRefs         flushedRefs
	disk                disk

	// signal wakes the truncator. drainWanted asks it for a drain, and it sets draining during one.
	signal      chan struct{}
	drainWanted atomic.Bool
	draining    atomic.Bool
	// lostSeen is the number of lost segments for which a drain was begun.
	lostSeen atomic.Int64

	// errorLoggedAt is the time of the last message about a failed write, in nanoseconds, 0 if the log is writable.
	errorLoggedAt atomic.Int64
	// failedAt is the time of the last failure.
	failedAt atomic.Int64

	// removing is held while segments are removed.
	removing sync.Mutex
}

// newLogs returns logs that are not enabled until they are opened.
func newLogs(cfg *Config, deps *Deps, flushes *flushQueue, metrics *metrics) *logs {
	l := &logs{
		cfg:      cfg,
		budget:   deps.Disk,
		identity: deps.Identity,
		onLost:   deps.LogsLost,
		flushes:  flushes,
		metrics:  metrics,
		log:      deps.Log,
		signal:   make(chan struct{}, 1),
	}
	l.isReplicated = deps.IsReplicated
	l.inflight.init()
	l.inflightCheckpoints.init()
	return l
}

// open opens the logs and truncates torn records.
func (l *logs) open(fs wal.FS) error {
	for _, one := range []struct {
		name string
		size int64
		log  **wal.Log
	}{
		{"data", l.cfg.WALSegmentSize, &l.data},
		{"parts", l.cfg.WALSegmentSize / 4, &l.checkpoints},
		{"marks", max(l.cfg.WALSegmentSize/64, 4096), &l.flushed},
	} {
		cfg := wal.Config{
			Dir:         filepath.Join(l.cfg.WALDir, one.name),
			SegmentSize: max(one.size, 4096),
			Sync:        l.cfg.WALSync,
			MakeRoom:    l.budget.Evacuate,
			Identity:    l.identity,
		}
		switch {
		case !l.cfg.WALMayDelaySync:
		case one.log == &l.data:
			cfg.MayDelaySync = l.isReplicated
		default:
			// No client waits for these records, and truncateBefore syncs the checkpoints before it relies on them.
			cfg.MayDelaySync = func() bool { return true }
		}
		w, err := wal.Open(cfg, fs)
		if err != nil {
			return fmt.Errorf("cannot open the write-ahead log %q: %w", one.name, err)
		}
		for _, d := range w.Repairs() {
			l.log.Warn("WAL ended in a torn record, truncated",
				"file", d.File, "offset", d.Offset, "bytes", d.Length, "reason", d.Reason)
		}
		*one.log = w
	}
	l.identity.Open(l.all()...)
	l.flushedRefs.init(l.flushed, l.data, l.checkpoints)
	return nil
}

func (l *logs) close() error {
	defer l.identity.Close()
	return errors.Join(l.data.Close(), l.checkpoints.Close(), l.flushed.Close())
}

// enabled reports whether there are logs. Without them, a crash loses what was not flushed.
func (l *logs) enabled() bool { return l.data != nil }

func (l *logs) all() []*wal.Log {
	if !l.enabled() {
		return nil
	}
	return []*wal.Log{l.data, l.checkpoints, l.flushed}
}

// size returns the size of all logs in bytes.
func (l *logs) size() int64 {
	if !l.enabled() {
		return 0
	}
	return l.data.Size() + l.checkpoints.Size() + l.flushed.Size()
}

// hasEntries reports whether the logs have entries, which may be flushed.
func (l *logs) hasEntries() bool { return l.enabled() && l.data.Size()+l.checkpoints.Size() > 0 }

// hasLongCheckpoints reports whether the log of checkpoints exceeds WALSize.
func (l *logs) hasLongCheckpoints() bool { return l.enabled() && l.checkpoints.Size() > l.cfg.WALSize }

// logPush writes the record and returns its segment, which is marked as in flight.
func (l *logs) logPush(ps *pushState) (uint64, error) {
	if len(ps.items) == 0 || !l.enabled() {
		// There is nothing to log; 0 is not a segment.
		return 0, l.inflight.begin(0)
	}
	body := len(ps.enc.buf)
	seg := l.data.Segment()
	for {
		if err := l.inflight.begin(seg); err != nil {
			return 0, err
		}
		ps.enc.buf = ps.enc.buf[:body]
		for k := range ps.items {
			if s := ps.items[k].s; s.defined.Load() != seg {
				d := definition{id: s.id, tenant: s.tenant.name, labels: s.labels}
				ps.enc.buf = d.appendTo(ps.enc.buf)
			}
		}
		ps.enc.buf = binary.LittleEndian.AppendUint32(ps.enc.buf, uint32(len(ps.enc.buf)-body))
		record := l.recordOf(ps)
		at, err := l.data.Append(record, seg)
		if err == nil {
			l.writeSucceeded()
			l.logged(len(record))
			break
		}
		l.inflight.end(seg)
		if !errors.Is(err, wal.ErrRotated) {
			l.writeFailed(err)
			return 0, fmt.Errorf("%w: %w", ErrLog, err)
		}
		seg = at.Segment
		background.Wake(l.signal)
	}
	for k := range ps.items {
		// A concurrent push may have defined the stream in a later segment already.
		for s := ps.items[k].s; ; {
			was := s.defined.Load()
			if was >= seg || s.defined.CompareAndSwap(was, seg) {
				break
			}
		}
	}
	return seg, nil
}

// holdCheckpoints keeps the segments of the log of checkpoints from the current one on, until release is called: by
// then the chunks refer to the segments that they need.
func (l *logs) holdCheckpoints() (release func()) {
	if !l.enabled() {
		return func() {}
	}
	seg := l.checkpoints.Segment()
	_ = l.inflightCheckpoints.begin(seg) // fails only after a close, and these are never closed
	return func() { l.inflightCheckpoints.end(seg) }
}

// logCheckpoint writes the record of a checkpoint, and returns its segment.
func (l *logs) logCheckpoint(record []byte) (uint64, error) {
	at, err := l.checkpoints.Append(record, wal.AnySegment)
	if err != nil {
		l.writeFailed(err)
	}
	return at.Segment, err
}

// logFlushed logs the flushed sequence numbers. If that fails, a crash may store these entries again, and queries drop
// the duplicates.
func (l *logs) logFlushed(batch []*memChunk) {
	if !l.enabled() {
		return
	}
	record := make([]byte, wal.HeaderSize, wal.HeaderSize+32*len(batch)+1)
	record = append(record, recordFlushed)
	for _, p := range batch {
		p.stream.mu.Lock()
		record = binary.AppendUvarint(record, p.id)
		record = p.position.seqs.appendTo(record)
		p.stream.mu.Unlock()
	}
	at, err := l.flushed.Append(record, wal.AnySegment)
	if err != nil {
		l.writeFailed(err)
		l.log.Warn("cannot record flushed chunks in the WAL, they may be stored twice after a crash",
			"chunks", len(batch), "err", err)
		return
	}
	l.flushedRefs.note(at.Segment, l.data, l.checkpoints)
}

// walErrorPeriod is the minimum time between two messages about failed writes.
const walErrorPeriod = 30 * time.Second

// writeFailed counts a failed write to the log, and logs it at a limited rate.
func (l *logs) writeFailed(err error) {
	if errors.Is(err, wal.ErrNoSpace) {
		l.metrics.diskFull.Inc()
		l.wantDrain()
	} else {
		l.metrics.logFailures.Inc()
	}
	now, logged := monotime.Now(), l.errorLoggedAt.Load()
	l.failedAt.Store(now)
	isDue := logged == 0 || now-logged > int64(walErrorPeriod)
	if isDue && l.errorLoggedAt.CompareAndSwap(logged, now) {
		l.log.Error("cannot write WAL, rejecting pushes", "err", err)
	}
}

// writeSucceeded is called after a successful write, and logs the recovery if there was no failure for a while.
func (l *logs) writeSucceeded() {
	logged := l.errorLoggedAt.Load()
	hasRecovered := logged != 0 && monotime.Now()-l.failedAt.Load() > int64(5*time.Second)
	if hasRecovered && l.errorLoggedAt.CompareAndSwap(logged, 0) {
		l.log.Info("WAL writable again, accepting pushes")
	}
}
