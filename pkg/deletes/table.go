package deletes

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// requestTable is the contents of delete_requests.gz.
type requestTable struct {
	// parts are by Part.Name. byID has the names of the parts of each request, by tenant:id.
	parts map[string]Part
	byID  map[string][]string
	// generations are by tenant, in nanoseconds.
	generations map[string]int64
	// hasBareSearch is set if the object had a processed search that Loki cannot read, as release 0.16.0 writes it.
	hasBareSearch bool
}

func newTable() *requestTable {
	return &requestTable{parts: map[string]Part{}, byID: map[string][]string{}, generations: map[string]int64{}}
}

// put adds or replaces a part.
func (t *requestTable) put(p Part) {
	name, id := p.Name(), p.Tenant+":"+p.ID
	if _, ok := t.parts[name]; !ok {
		t.byID[id] = append(t.byID[id], name)
	}
	t.parts[name] = p
}

// drop removes some parts of a request, which is given as tenant:id.
func (t *requestTable) drop(id string, selected func(Part) bool) {
	var left []string // Clones share the old slice.
	for _, name := range t.byID[id] {
		if selected(t.parts[name]) {
			delete(t.parts, name)
		} else {
			left = append(left, name)
		}
	}
	t.byID[id] = left
	if len(left) == 0 {
		delete(t.byID, id)
	}
}

// named returns the names of the parts of a request.
func (t *requestTable) named(tenant, id string) []string { return t.byID[tenant+":"+id] }

// clone returns a copy that can be modified.
func (t *requestTable) clone() *requestTable {
	c := newTable()
	maps.Copy(c.parts, t.parts)
	for k, v := range t.byID {
		c.byID[k] = slices.Clip(v)
	}
	maps.Copy(c.generations, t.generations)
	return c
}

// touch raises a tenant's generation to at least the given one.
func (t *requestTable) touch(tenant string, generation int64) {
	t.generations[tenant] = max(t.generations[tenant], generation)
}

// after returns the generation of a change that is made now. It is greater than all previous ones, even if clocks of
// members differ.
func (t *requestTable) after(tenant string, now time.Time) int64 {
	return max(now.UnixNano(), t.generations[tenant]+1)
}

// digest returns a hash of the fields that queries depend on.
func (p *Part) digest() uint64 {
	text := fmt.Sprintf("%s\x00%s %d %d %s", p.Name(), p.State, p.Start, p.End, p.Query)
	if _, _, _, exact := cutBounds(p.Query); exact {
		text += "\x00exact" // Members of earlier releases hide fewer lines, so their generation must differ.
	}
	return xxhash.Sum64String(text)
}

// encode returns the object. dir is for a temporary file.
func (t *requestTable) encode(dir string) ([]byte, error) {
	var rows []schema.Row
	for _, p := range t.parts {
		rows = append(rows, p.rows()...)
	}
	for tenant, generation := range t.generations {
		rows = append(rows, generationRow(tenant, generation))
	}
	path, err := tempPath(dir)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(filepath.Dir(path))
	if err := boltindex.Build(path, map[string][]schema.Row{boltindex.SharedBucket: rows}); err != nil {
		return nil, err
	}
	return boltindex.Compress(path)
}

// decodeTable reads an object.
func decodeTable(dir string, object []byte) (*requestTable, error) {
	path, err := tempPath(dir)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(filepath.Dir(path))
	if err := boltindex.Unpack(path, bytes.NewReader(object), true); err != nil {
		return nil, err
	}
	f, err := boltindex.Open(path)
	if err != nil {
		return nil, err
	}
	t := newTable()
	states := map[string]string{}
	err = f.ViewBuckets(func(_ string, c *boltindex.Cursor) error {
		for k, v := c.First(); k != nil; k, v = c.Next() {
			if err := t.add(string(k), string(v), states); err != nil {
				return err
			}
		}
		return nil
	})
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return nil, err
	}
	for name, p := range t.parts {
		p.State = states[name]
		t.hasBareSearch = t.hasBareSearch || p.State == Processed && hasSearch(p.Query)
		p.Query = p.queryFromTable()
		t.parts[name] = p
	}
	for id := range t.byID {
		// A part without a state was removed incompletely.
		t.drop(id, func(p Part) bool { return p.State == "" })
	}
	return t, nil
}

// add adds a row. Rows of unknown kinds were written by a newer Loki and are ignored.
func (t *requestTable) add(key, value string, states map[string]string) error {
	hash, rng, ok := strings.Cut(key, "\x00")
	if !ok {
		return fmt.Errorf("%w: invalid row %q", ErrTable, key)
	}
	switch {
	case hash == stateHash:
		states[rng] = value
	case strings.HasPrefix(hash, detailsHash):
		p := Part{Query: value}
		var err error
		if p.Tenant, p.ID, p.Number, err = parseName(hash[len(detailsHash):]); err != nil {
			return err
		}
		if err := p.parseDetails(rng); err != nil {
			return err
		}
		if known := t.named(p.Tenant, p.ID); len(known) > 0 && t.parts[known[0]].Query == p.Query {
			p.Query = t.parts[known[0]].Query // The parts of a request share one string.
		}
		t.put(p)
	case strings.HasPrefix(hash, generationHash):
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			return fmt.Errorf("%w: invalid cache generation number %q in row %q", ErrTable, value, hash)
		}
		t.touch(hash[len(generationHash):], n)
	}
	return nil
}

func tempPath(dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	directory, err := os.MkdirTemp(dir, "delete-requests-*")
	if err != nil {
		return "", err
	}
	return filepath.Join(directory, "table"), nil
}

// request returns the request with the given parts, at least one.
func (t *requestTable) request(names []string) Request {
	first := t.parts[names[0]]
	r := Request{Tenant: first.Tenant, ID: first.ID, Created: first.Created, Parts: make([]Part, 0, len(names))}
	r.Query, _, _, _ = cutBounds(first.Query)
	r.First, r.Last = first.Bounds()
	for _, name := range names {
		p := t.parts[name]
		from, through := p.Bounds()
		r.First, r.Last = min(r.First, from), max(r.Last, through)
		r.Parts = append(r.Parts, p)
	}
	slices.SortFunc(r.Parts, func(a, b Part) int { return a.Number - b.Number })
	return r
}

// requests returns the requests of one tenant, or of all for "", by creation time.
func (t *requestTable) requests(tenant string) []Request {
	out := make([]Request, 0, len(t.byID))
	for id, names := range t.byID {
		if tenant == "" || strings.HasPrefix(id, tenant+":") {
			out = append(out, t.request(names))
		}
	}
	slices.SortFunc(out, func(a, b Request) int { return cmp.Or(cmp.Compare(a.Created, b.Created), strings.Compare(a.ID, b.ID)) })
	return out
}
