package logql

import "logstore/pkg/model"

// Identity names the visible entries of a chunk by its object in the bucket and by what hides some of them. The zero
// value names nothing, and so forbids caching.
type Identity struct {
	ref       *model.ChunkRef
	deletions string
	mask      Mask
}

// StoredIdentity returns the identity of a chunk in the bucket. deletions identifies the processed delete requests of
// the tenant: entries that were cached before a request was processed may be from a copy that is refused now.
func StoredIdentity(ref *model.ChunkRef, deletions string) Identity {
	return Identity{ref: ref, deletions: deletions}
}

// Under returns the identity of the same chunk with a mask. A chunk with two masks has none.
func (id Identity) Under(mask Mask) Identity {
	if id.ref == nil || id.mask != nil {
		return Identity{}
	}
	id.mask = mask
	return id
}

// Ref returns the reference by which any member can fetch the chunk from the bucket. ok is also false under a mask,
// because the object has the hidden entries, too.
func (id Identity) Ref() (ref model.ChunkRef, ok bool) {
	if id.ref == nil || id.mask != nil {
		return ref, false
	}
	return *id.ref, true
}

// CacheKey returns a reference and a text that are both equal only for chunks with the same visible entries. The text
// is valid within this process. ok is false if the entries must not be cached.
func (id Identity) CacheKey() (ref model.ChunkRef, hidden string, ok bool) {
	switch {
	case id.ref == nil:
		return ref, "", false
	case id.mask == nil:
		return *id.ref, id.deletions, true
	}
	return *id.ref, id.deletions + ":" + id.mask.Key(), true
}
