package fsck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"syscall"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Fault says why one chunk cannot be read from a store that works.
type Fault int

// The faults of a chunk.
const (
	// NoFault is the fault of an intact chunk, and of an error that says nothing about the chunk.
	NoFault Fault = iota
	// Missing chunks have no object.
	Missing
	// Corrupt chunks are truncated, fail a checksum, or have the content of another key.
	Corrupt
	// Withheld chunks may be intact, but the store does not deliver them. They are archived, their transfer always ends
	// early, or their disk refuses them.
	Withheld
)

// FaultOf says whether the error of opening a chunk costs only that chunk. Any other error ends a job: a refused key,
// or a store that is down, would make every chunk seem lost.
func FaultOf(err error) Fault {
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return Missing
	case errors.Is(err, chunk.ErrCorrupt), errors.Is(err, chunk.ErrForeign), errors.Is(err, objstore.ErrCorrupt):
		return Corrupt
	case errors.Is(err, objstore.ErrArchived), errors.Is(err, objstore.ErrTruncated):
		return Withheld
	case errors.As(err, new(*objstore.RequestError)):
		return NoFault // A firewall, or a file of credentials, may have denied the permission.
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EIO), errors.Is(err, syscall.EBADMSG):
		return Withheld
	}
	return NoFault
}

// Fetched is what could be read of a chunk.
type Fetched struct {
	// Chunk has the intact blocks, which queries read, too. It is nil if there are none.
	Chunk *chunk.Chunk
	Body  []byte
	// Fault is NoFault if the chunk is intact. Otherwise Err describes the fault.
	Fault Fault
	Err   error
}

// Fetch reads as much of a chunk as it can. It returns an error only if FaultOf does not blame the chunk.
func (b *Bucket) Fetch(ctx context.Context, name schema.ChunkName) (Fetched, error) {
	opened, body, err := b.Open(ctx, name)
	if err == nil {
		return Fetched{Chunk: opened, Body: body}, nil
	}
	f := Fetched{Body: body, Fault: FaultOf(err), Err: err}
	if f.Fault == NoFault {
		return Fetched{}, fmt.Errorf("cannot read chunk %s in %s: %w", name.Key(), b.StoreOf(name).Bucket.Name(), err)
	}
	if corrupt, ok := errors.AsType[*objstore.CorruptError](err); ok {
		f.Body = corrupt.Body
	}
	if f.Fault == Corrupt {
		f.Chunk = chunk.Recover(f.Body, name.ChunkRef)
	}
	return f, nil
}

// Faults tells the faults of single chunks from a fault of their store. It is safe for concurrent use.
type Faults struct {
	mu       sync.Mutex
	hasRead  bool
	withheld int
	example  error
}

// Add notes the result of reading a chunk.
func (f *Faults) Add(fetched Fetched) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hasRead = f.hasRead || fetched.Fault == NoFault || fetched.Chunk != nil
	if fetched.Fault == Withheld {
		f.withheld, f.example = f.withheld+1, fetched.Err
	}
}

// Err returns an error if the store has withheld several chunks and has delivered none, as it does for the wrong user.
func (f *Faults) Err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hasRead || f.withheld < 2 {
		return nil
	}
	return fmt.Errorf("cannot read any chunk; check the permissions and the storage class: %w", f.example)
}
