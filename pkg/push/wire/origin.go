package wire

import (
	"slices"
	"unsafe"

	"github.com/prometheus/prometheus/model/labels"
)

// PathSeparator joins the keys of nested maps in a sent name. A dot would make a path equal to a flat key.
const PathSeparator = "\x00"

// Record has what the conversion of an OTLP record to an entry would lose, and the distributor still needs.
type Record struct {
	// Names belong to the entry's metadata as it was decoded.
	Names SentNames
	// Scope is the position of the record's scope in its resource.
	Scope int32
	// StructuredBody is set if the line is the JSON of a map or an array.
	StructuredBody bool
}

// LabelAttributes are the OTLP attributes that have become the labels of a stream.
type LabelAttributes struct {
	Labels []labels.Label
	Names  SentNames
}

// SentNames are the names that a client gave to a list of attributes. All records repeat the attributes of their
// resource, so the list has only references into a table of the request.
type SentNames struct {
	request *PushRequest
	refs    []nameRef
}

// nameRef is a position in PushRequest.sentNames, counted from 1. Zero stands for a field of OTLP, which has no name.
type nameRef int32

// sentName is a key or a path of keys. next leads to other spellings of it that had the same value.
type sentName struct {
	key  string
	next nameRef
}

const (
	recordSize   = int64(unsafe.Sizeof(Record{}))
	nameRefSize  = int64(unsafe.Sizeof(nameRef(0)))
	sentNameSize = int64(unsafe.Sizeof(sentName{}))
)

// Append appends the names under which the attribute at an index was sent.
func (n SentNames) Append(names []string, index int) []string {
	for ref := n.refs[index]; ref != 0; {
		name := &n.request.sentNames[ref-1]
		names, ref = append(names, name.key), name.next
	}
	return names
}

func (r *PushRequest) addSentName(key string, next nameRef) (nameRef, error) {
	err := add(r, &r.sentNames, sentName{key: key, next: next})
	return nameRef(len(r.sentNames)), err
}

// newSentNames returns names for n attributes, whose references the caller sets.
func (r *PushRequest) newSentNames(n int) (SentNames, error) {
	from := len(r.nameRefs)
	if cap(r.nameRefs)-from < n {
		if err := r.reserve(int64(from+n) * nameRefSize); err != nil {
			return SentNames{}, err
		}
		r.nameRefs = slices.Grow(r.nameRefs, from+n)
	}
	r.nameRefs = r.nameRefs[:from+n]
	return SentNames{request: r, refs: r.nameRefs[from:]}, nil
}

// setSeparated sets the names of the attributes that separate has made of those sent. Of several spellings with one
// value, separate keeps one. The others stay its names, because a mask may know only those.
func (n SentNames) setSeparated(separated, sent []attribute) (err error) {
	for i := range separated {
		n.refs[i] = separated[i].ref
	}
	if !slices.ContainsFunc(separated, func(a attribute) bool { return a.respelled }) {
		return nil
	}
	for _, a := range sent {
		i, found := slices.BinarySearchFunc(separated, a, compareNames)
		if found && separated[i].key != a.key && separated[i].value == a.value {
			if n.refs[i], err = n.request.addSentName(a.key, n.refs[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// labelAttributes returns the labels that were made of the separated attributes, with their names.
func (r *PushRequest) labelAttributes(set []labels.Label, separated, sent []attribute) (*LabelAttributes, error) {
	if err := r.memory.Take(int64(unsafe.Sizeof(LabelAttributes{})) + int64(len(set))*pairSize); err != nil {
		return nil, err
	}
	names, err := r.newSentNames(len(set))
	if err != nil {
		return nil, err
	}
	return &LabelAttributes{Labels: set, Names: names}, names.setSeparated(separated, sent)
}
