package fanout

import (
	"encoding/binary"
	"errors"

	"logstore/internal/decbuf"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/model"
	"logstore/pkg/shipper"
)

// pkg/querier/FORMAT.md describes the messages.

var errSurvey = errors.New("cannot decode a member's summary of its recent data")

func appendInterval(b []byte, i model.Interval) []byte {
	return binary.AppendVarint(binary.AppendVarint(b, i.Start), i.End)
}

func readInterval(d *decbuf.Buf) model.Interval {
	return model.Interval{Start: d.Varint(), End: d.Varint()}
}

func appendHolding(b []byte, h holding) []byte {
	b = binary.AppendUvarint(binary.LittleEndian.AppendUint64(b, h.position.Run), h.position.Seq)
	b = binary.AppendUvarint(b, uint64(len(h.held)))
	for _, i := range h.held {
		b = appendInterval(b, i)
	}
	return b
}

func readHolding(d *decbuf.Buf) holding {
	h := holding{position: shipper.Position{Run: d.Le64(), Seq: d.Uvarint()}}
	for range d.Count(2) {
		h.held = append(h.held, readInterval(d))
	}
	return h
}

func encodeStatement(s statement) ([]byte, error) {
	b := []byte{0}
	if s.exposed {
		b[0] = 1
	}
	return decbuf.AppendString(appendHolding(b, s.holding), s.counters.Append(nil)), nil
}

// decodeStatement ignores what a later release may append.
func decodeStatement(b []byte) (s statement, err error) {
	d := &decbuf.Buf{B: b}
	s.exposed, s.holding = d.Byte() != 0, readHolding(d)
	counters := d.Section()
	if err := d.Err(errSurvey); err != nil {
		return statement{}, err
	}
	s.counters, err = dataversion.ParseState(counters)
	return s, err
}

// delegation is what a member that executes a part of a query is told about a tenant.
type delegation struct {
	tenant string
	survey *survey
	// versions are those of the index for the days of span, as the delegating member has found them.
	span     model.Interval
	versions map[int64]uint64
}

func appendDelegation(b []byte, g *delegation) []byte {
	b = append(appendInterval(decbuf.AppendString(b, g.tenant), g.span), byte(g.survey.scope))
	b = binary.AppendUvarint(b, uint64(len(g.survey.holdings)))
	for id, h := range g.survey.holdings {
		b = appendHolding(decbuf.AppendString(b, id), h)
	}
	b = binary.AppendUvarint(b, uint64(len(g.versions)))
	for day, version := range g.versions {
		b = binary.LittleEndian.AppendUint64(binary.AppendVarint(b, day), version)
	}
	return b
}

func decodeDelegations(b []byte) ([]delegation, error) {
	var all []delegation
	d := &decbuf.Buf{B: b}
	for len(d.B) > 0 && !d.Failed() {
		g := delegation{tenant: d.Text(), span: readInterval(d), versions: map[int64]uint64{}}
		g.survey = &survey{
			scope:    completeness.Scope(d.Upto(uint64(completeness.AskHolders))),
			holdings: map[string]holding{},
		}
		for range d.Count(11) {
			id := d.Text()
			g.survey.holdings[id] = readHolding(d)
		}
		for range d.Count(9) {
			day := d.Varint()
			g.versions[day] = d.Le64()
		}
		all = append(all, g)
	}
	return all, d.Err(errSurvey)
}
