package wire

import (
	"net/netip"
	"slices"
	"sync"
	"unsafe"

	"logstore/internal/membudget"
	"logstore/pkg/model"
)

// PushRequest is a decoded push of any encoding. Everything in it aliases the decoded body or arenas that belong to the
// request, and is valid until Release; the caller must copy what it retains longer.
type PushRequest struct {
	Streams []PushStream
	// Refused are the parts that could not be read.
	Refused []Refused
	// LostEntries says to which streams the parts with the reason RefusedEntry belong, as far as that is known.
	LostEntries []LostEntries
	// Client is set by the receiver of the push.
	Client Client
	// WireBytes is the size of the body as received, BodyBytes its size after decompression.
	WireBytes, BodyBytes int

	// body is the body as received, plain the decompressed body, spare a third buffer for an inner compression.
	body, plain, spare []byte
	// entries, meta and text are the arenas. When one grows, the slices cut from it still refer to the old array.
	entries []PushEntry
	meta    []model.Pair
	text    []byte
	lost    lostEntries
	// records, sentNames and nameRefs are the further arenas of OTLP.
	records   []Record
	sentNames []sentName
	nameRefs  []nameRef

	// memory is the memory budget of the request, counted the bytes reserved for arenas.
	memory  *membudget.Account
	counted int64
}

// PushStream is one stream of a push.
type PushStream struct {
	// Labels is the label set as text, {a="b", c="d"}, exactly as the client wrote it: a key for look-ups, not
	// validated yet. Of JSON and OTLP pushes it is in canonical form.
	Labels  string
	Entries []PushEntry
	// Attributes is nil unless the stream came by OTLP.
	Attributes *LabelAttributes
	// Sender, if it is valid, replaces the address of the request's Client. A batch of syslog has many senders.
	Sender netip.Addr
}

// PushEntry is one line of a push.
type PushEntry struct {
	// Timestamp is in nanoseconds since 1970.
	Timestamp int64
	Line      []byte
	// Metadata is in the order pushed, names as the client wrote them. After the distributor it is clean and sorted.
	Metadata []model.Pair
	// Record is nil unless the entry came by OTLP. Its metadata is then clean and sorted from the start.
	Record *Record
}

// Size is the entry's size as limits and metrics count it: the line and the metadata.
func (e *PushEntry) Size() int {
	n := len(e.Line)
	for i := range e.Metadata {
		n += len(e.Metadata[i].Name) + len(e.Metadata[i].Value)
	}
	return n
}

// maxPooled bounds the buffers that are returned to the pool, so that one huge push does not stay in memory.
const maxPooled = 16 << 20

var requestPool = sync.Pool{New: func() any { return new(PushRequest) }}

// GetPushRequest returns an empty request from the pool.
func GetPushRequest() *PushRequest { return requestPool.Get().(*PushRequest) }

// Release returns the request to the pool, with all that aliases it.
func (r *PushRequest) Release() {
	if int64(cap(r.body)+cap(r.plain)+cap(r.spare))+r.arenas() > 4*maxPooled {
		return
	}
	r.reset()
	requestPool.Put(r)
}

// reset clears the request. The arenas are cleared, so that they do not refer to old arrays.
func (r *PushRequest) reset() {
	clear(r.Streams)
	clear(r.entries)
	clear(r.meta)
	clear(r.records)
	clear(r.sentNames)
	r.records, r.sentNames, r.nameRefs = r.records[:0], r.sentNames[:0], r.nameRefs[:0]
	r.Streams, r.entries, r.meta, r.text = r.Streams[:0], r.entries[:0], r.meta[:0], r.text[:0]
	r.Refused, r.lost = nil, lostEntries{}
	r.LostEntries, r.Client = nil, Client{}
	r.WireBytes, r.BodyBytes = 0, 0
	r.memory, r.counted = nil, 0
}

const (
	streamSize = int64(unsafe.Sizeof(PushStream{}))
	entrySize  = int64(unsafe.Sizeof(PushEntry{}))
	pairSize   = int64(unsafe.Sizeof(model.Pair{}))
)

// arenas returns the size of the arenas in bytes.
func (r *PushRequest) arenas() int64 {
	return int64(cap(r.text)) + int64(cap(r.Streams))*streamSize + int64(cap(r.entries))*entrySize + int64(cap(r.meta))*pairSize +
		int64(cap(r.records))*recordSize + int64(cap(r.sentNames))*sentNameSize + int64(cap(r.nameRefs))*nameRefSize
}

// setBudget sets the memory budget of the request. Pooled buffers of a larger push are released if they would take much of
// the budget.
func (r *PushRequest) setBudget(memory *membudget.Account) {
	r.memory, r.counted = memory, r.arenas()
	left := int64(cap(r.body)+cap(r.plain)+cap(r.spare)) + r.counted
	if left > memory.Limit()/8 || memory.Take(left) != nil {
		*r = PushRequest{memory: memory}
	}
}

// reserve reserves memory for the growth of the arenas since the last call, and for n more bytes.
func (r *PushRequest) reserve(n int64) error {
	size := r.arenas() + n
	if size <= r.counted {
		return nil
	}
	err := r.memory.Take(size - r.counted)
	if err == nil {
		r.counted = size
	}
	return err
}

// more returns a list with room for one more item, for which it reserves memory first. The old array may still be
// referenced, so it stays counted.
func more[T any](memory *membudget.Account, list []T) ([]T, error) {
	n := len(list)
	if n < cap(list) {
		return list, nil
	}
	if err := memory.Take(int64(n+1) * int64(unsafe.Sizeof(*new(T)))); err != nil {
		return list, err
	}
	return slices.Grow(list, n+1), nil
}

// add appends an item to an arena. The slices cut from the old array still refer to it, so it stays counted.
func add[T any](r *PushRequest, arena *[]T, item T) error {
	if n := len(*arena); n == cap(*arena) {
		if err := r.reserve(int64(n+64) * int64(unsafe.Sizeof(item))); err != nil {
			return err
		}
		*arena = slices.Grow(*arena, n+64)
	}
	*arena = append(*arena, item)
	return nil
}

// addStream adds a stream with the entries of the arena from first on.
func (r *PushRequest) addStream(labels string, first int) error {
	if r.lost.count > 0 {
		r.refuseLost(labels)
	}
	return add(r, &r.Streams, PushStream{Labels: labels, Entries: r.cutEntries(first)})
}

// Entries returns the number of entries in all streams.
func (r *PushRequest) Entries() int {
	n := 0
	for i := range r.Streams {
		n += len(r.Streams[i].Entries)
	}
	return n
}

// str returns b as a string that aliases it.
func str(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// cutEntries returns the entries of the arena from an index on.
func (r *PushRequest) cutEntries(from int) []PushEntry {
	return r.entries[from:len(r.entries):len(r.entries)]
}

// cutMeta returns the metadata of the arena from an index on, nil if there is none.
func (r *PushRequest) cutMeta(from int) []model.Pair {
	if from == len(r.meta) {
		return nil
	}
	return r.meta[from:len(r.meta):len(r.meta)]
}
