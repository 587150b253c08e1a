package logline

import "unicode/utf8"

// Lookup calls yield with the values that a name has for a user of a line, until yield returns false. These are the
// values of Values, and the parts of the line's request under their names. The duration of a request ends in "s".
//
// In plain text the request comes first, and in JSON and logfmt the line's own field. But a field such as status=failed
// does not hide the status of the request, and a field route comes first in every format.
func (r *Reader) Lookup(line []byte, name string, yield func(*Field) bool) {
	part := PartNamed(name)
	if part == NoPart {
		r.Values(line, name, yield)
		return
	}

	if part == Duration {
		r.lookupDuration(line, yield)
		return
	}
	if FormatOf(line) == Text && part != Route {
		if !r.yieldPart(line, part, yield) {
			r.Values(line, name, yield)
		}
		return
	}

	hidden := false
	r.Values(line, name, func(f *Field) bool {
		more := yield(f)
		hidden = hidden || !more || !f.Object && part.HiddenBy(f.Value)
		return more
	})
	if !hidden {
		r.yieldPart(line, part, yield)
	}
}

// HiddenBy reports whether a field with the name of the part and this value takes the place of the part.
func (p Part) HiddenBy(value []byte) bool { return p != Status || isNumber(value) }

// yieldPart reports whether the line has a request with the part.
func (r *Reader) yieldPart(line []byte, part Part, yield func(*Field) bool) bool {
	request, _ := r.Request(line, part)
	r.part = request.Append(r.part[:0], part)
	if len(r.part) == 0 {
		return false
	}

	r.field = Field{Name: append(r.field.Name[:0], part.String()...), Value: r.part, Inferred: part == Route}
	yield(&r.field)
	return true
}

// Offer is a field that a user can click on: a search for its name and value finds its line.
type Offer struct {
	// Name is a result of AppendSpelled.
	Name  string
	Value string
	// Loose is set if the parser of LogQL for the line's format may not give the name this value.
	Loose bool
}

// Offers returns the first fields of a line, at most limit of them. Each name occurs once, with a value that Lookup
// finds. Pairs with a colon are left out, since few of them are meant as fields, and so are the values inside arrays.
func (r *Reader) Offers(line []byte, limit int) (out []Offer) {
	seen := map[string]bool{}
	r.read(line, "", true, func(f *Field) bool {
		name := string(f.Name)
		if !seen[name] && !f.Colon && !f.InArray && utf8.Valid(f.Name) && utf8.Valid(f.Value) {
			out = append(out, Offer{Name: name, Value: string(f.Value), Loose: f.Loose || IsSpelled(name)})
		}
		seen[name] = true
		seen[string(AppendName(nil, f.Name))] = true // A lookup of the name in LogQL finds this field, too.
		return len(seen) < limit
	})

	// The request of a line may hide a pair, or spell its value differently.
	for i := range out {
		if o := &out[i]; PartNamed(o.Name) != NoPart {
			r.Lookup(line, o.Name, func(f *Field) bool {
				o.Loose = o.Loose || o.Value != string(f.Value)
				o.Value = string(f.Value)
				return false
			})
		}
	}
	return out
}
