package deletes

import (
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"

	"logstore/pkg/format/schema"
)

// The states of a part.
const (
	Received  = "received"
	Processed = "processed"
)

// ErrTable is wrapped by errors about an invalid table of requests.
var ErrTable = errors.New("invalid delete requests table")

// Part is one part of a request. Parts are processed one by one.
type Part struct {
	Tenant string `json:"-"`
	// ID is that of the request; Number is the index of the part, from 0.
	ID     string `json:"id"`
	Number int    `json:"number,omitempty"`
	// Created, Start and End are in milliseconds since 1970; both bounds are inclusive. Bounds has the exact ones.
	Created int64  `json:"-"`
	Start   int64  `json:"start"`
	End     int64  `json:"end"`
	Query   string `json:"query"`
	State   string `json:"-"`
}

// Name identifies the part: tenant:id, followed by :number from the second part on.
func (p *Part) Name() string {
	name := p.Tenant + ":" + p.ID
	if p.Number > 0 {
		name += ":" + strconv.Itoa(p.Number)
	}
	return name
}

// Request is a request of a client: all parts with one ID.
type Request struct {
	Tenant, ID string
	// Created is in milliseconds.
	Created int64
	// First and Last are the bounds in nanoseconds, both inclusive.
	First, Last int64
	// Query selects the lines. It is the query of the client, with the filter of spareFailedLines if it got one.
	Query string
	// Parts are sorted by number.
	Parts []Part
}

// Status returns the state of the request: "received", "processed", or the percentage of processed parts.
func (r *Request) Status() string {
	done := r.processed()
	switch {
	case done == 0:
		return Received
	case done == len(r.Parts):
		return Processed
	}
	return fmt.Sprintf("%d%% Complete", done*100/len(r.Parts))
}

func (r *Request) processed() int {
	n := 0
	for i := range r.Parts {
		if r.Parts[i].State == Processed {
			n++
		}
	}
	return n
}

// requestID returns the eight hexadecimal digits that identify a request.
func requestID(tenant, query string, created, salt int64) string {
	h := fnv.New32()
	fmt.Fprintf(h, "%s:%d:%d:%s", tenant, created, salt, query)
	return fmt.Sprintf("%08x", h.Sum32())
}

// maxParts bounds the parts of a new request. Each part costs rows, a filter and work, even if its time has no lines.
const maxParts = 64

// splitSpan splits [start, end] into parts of maxSpan milliseconds; 0 does not split. The last part may be shorter. If
// there would be more than maxParts, the oldest ones become one long part, which every reader of the table understands.
// Adjacent parts share their common bound: otherwise times between two milliseconds would be in neither.
func splitSpan(start, end, maxSpan int64) []timeRange {
	if maxSpan <= 0 || start >= end {
		return []timeRange{{start, end}}
	}
	spans := (end-start-1)/maxSpan + 1
	inFirst := max(1, spans-maxParts+1)
	out := []timeRange{{start, min(start+inFirst*maxSpan, end)}}
	for from := out[0].End; from < end; from += maxSpan {
		out = append(out, timeRange{from, min(from+maxSpan, end)})
	}
	return out
}

type timeRange struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
}

// The hashes of the table's rows.
const (
	stateHash      = "1"
	detailsHash    = "2:"
	generationHash = "3:"
)

// rows returns the two rows of a part.
func (p *Part) rows() []schema.Row {
	details := strconv.FormatInt(p.Created, 16) + ":" + strconv.FormatInt(p.Start, 16) + ":" + strconv.FormatInt(p.End, 16)
	return []schema.Row{
		{Key: []byte(stateHash + "\x00" + p.Name()), Value: []byte(p.State)},
		{Key: []byte(detailsHash + p.Name() + "\x00" + details), Value: []byte(p.queryInTable())},
	}
}

func generationRow(tenant string, generation int64) schema.Row {
	return schema.Row{Key: []byte(generationHash + tenant + "\x00"), Value: strconv.AppendInt(nil, generation, 10)}
}

// parseName is the inverse of Part.Name.
func parseName(name string) (tenant, id string, number int, err error) {
	fields := strings.Split(name, ":")
	if len(fields) == 3 {
		if number, err = strconv.Atoi(fields[2]); err != nil || number < 0 {
			return "", "", 0, fmt.Errorf("%w: the row %q has no sequence number", ErrTable, name)
		}
		fields = fields[:2]
	}
	if len(fields) != 2 || fields[0] == "" || fields[1] == "" {
		return "", "", 0, fmt.Errorf("%w: %q does not have the form tenant:id", ErrTable, name)
	}
	return fields[0], fields[1], number, nil
}

// parseDetails reads created:start:end.
func (p *Part) parseDetails(text string) error {
	fields := strings.Split(text, ":")
	if len(fields) != 3 {
		return fmt.Errorf("%w: %q does not have the form created:start:end", ErrTable, text)
	}
	for i, to := range []*int64{&p.Created, &p.Start, &p.End} {
		n, err := strconv.ParseInt(fields[i], 16, 64)
		if err != nil {
			return fmt.Errorf("%w: %q does not have the form created:start:end", ErrTable, text)
		}
		*to = n
	}
	return nil
}
