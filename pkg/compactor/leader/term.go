package leader

import (
	"context"
	"slices"
	"strings"

	"logstore/internal/backoff"
	"logstore/internal/iolock"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
)

// Term is the leader's authority for one pass, with the notices that it found at the beginning. It is safe for
// concurrent use.
type Term struct {
	lock *Lock
	Notices
	// Revoked has the keys of the index files that do not count.
	Revoked map[string]bool

	mu iolock.Mutex
	// horizons are the notices of that kind.
	horizons Notices
}

// Observe returns a term with the notices of some buckets as they are. It writes nothing, and needs no lock.
func (l *Lock) Observe(ctx context.Context, buckets ...objstore.Bucket) (*Term, error) {
	all, err := readNotices(ctx, buckets, l.known)
	if err != nil {
		return nil, err
	}
	return l.newTerm(all), nil
}

func (l *Lock) newTerm(found Notices) *Term {
	l.known = found
	return &Term{lock: l, Notices: found, Revoked: found.revoked(), horizons: found.of(kindHorizon)}
}

// TakeOver begins the term of a pass. It makes the writes harmless that earlier passes announced and did not finish.
func (l *Lock) TakeOver(ctx context.Context, buckets ...objstore.Bucket) (*Term, error) {
	all, err := readNotices(ctx, buckets, l.known)
	if err != nil {
		return nil, err
	}
	var left Notices
	readOnly := l.olderLeases().readOnly
	for _, n := range all {
		switch {
		case readOnly[n.bucket] != nil:
			left = append(left, n) // Its writer may still hold the lock of that bucket.
		case n.damage != nil:
			err = l.deps.Quarantine(ctx, n.bucket, n.key, n.damage)
		case n.kind == kindUpload:
			if n, err = l.revoke(ctx, n); n != nil {
				left = append(left, n)
			}
		case n.Expires > 0 && n.Expires <= l.deps.Now().UnixMilli():
			if n.kind == kindRevoked {
				err = l.removeListed(ctx, n)
			}
			if err == nil {
				err = n.Remove(ctx)
			}
		default:
			left = append(left, n)
		}
		if err != nil {
			return nil, err
		}
	}
	return l.newTerm(left), nil
}

// CheckHeld returns ErrLost when the lease has ended.
func (t *Term) CheckHeld() error { return t.lock.CheckHeld() }

// Writer tells this process from all others.
func (t *Term) Writer() string { return t.lock.nonce }

// AnnounceUpload announces index files. If the notice stays, the next term revokes the files that are missing.
func (t *Term) AnnounceUpload(ctx context.Context, b objstore.Bucket, keys []string) (*Notice, error) {
	n := t.lock.newNotice(b, kindUpload, strings.Join(keys, "\n"))
	n.Files = keys
	err := n.write(ctx)
	return n, err
}

// AnnounceRetention announces a write of the retention in force.
func (t *Term) AnnounceRetention(ctx context.Context) (*Notice, error) {
	n := t.lock.newNotice(t.lock.deps.Bucket, kindRetention, "")
	err := n.write(ctx)
	return n, err
}

// DoubtsRetention reports whether a write of the retention in force may have been late.
func (t *Term) DoubtsRetention(writer string) bool {
	return slices.ContainsFunc(t.of(kindRetention), func(n *Notice) bool { return n.writer == writer })
}

// Condemn announces that no new chunk may get one of the content keys. subject tells notices with equal keys apart.
func (t *Term) Condemn(ctx context.Context, b objstore.Bucket, subject string, contentKeys []string) (*Notice, error) {
	hashes := deletes.HashChunks(contentKeys)
	// Members fetch a notice only once, so other chunks need another key.
	n := t.lock.newNotice(b, kindCondemned, subject+string(hashes))
	n.Chunks = hashes
	err := n.write(ctx)
	return n, err
}

// AwaitReaders waits until each member has read the notices, or knows that its Watch is out of date.
func (t *Term) AwaitReaders(ctx context.Context) error {
	return backoff.Sleep(ctx, 2*t.lock.cfg.watchInterval())
}
