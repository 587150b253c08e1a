package distributor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"logstore/internal/decbuf"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
)

// The versions of a record, which is its first byte; see FORMAT.md. The first version is only read.
const (
	hintOneHolder = 1
	hintHolders   = 2
)

// hintRecord has streams of a push that are on fewer members than the replication factor, or in fewer zones.
type hintRecord struct {
	// at is a time at which the holders had stored the streams.
	at time.Time
	// limited is set if a holder refused some of the entries: the next member has to refuse them, too.
	limited bool
	tenant  string
	// holders are the IDs of the members that have the streams, sorted.
	holders []string
	// zones are the zones of the holders, sorted, if the streams have enough holders and only lack zones.
	zones []string
	// push has the streams of a record that was read.
	push rpc.PushParts
}

// key is equal for the records of one hintGroup.
func (rec *hintRecord) key() completeness.Key {
	return completeness.Placement{Members: rec.holders, Zones: rec.zones}.Key()
}

// placement returns what the ledger is told of the record.
func (rec *hintRecord) placement() completeness.Placement {
	if len(rec.zones) > 0 {
		return completeness.Placement{Zones: rec.zones}
	}
	return completeness.Placement{Members: rec.holders}
}

// appendHint appends a record, whose streams are a message of rpc.EncodePush.
func appendHint(b []byte, rec *hintRecord, message []byte) []byte {
	limited := byte(0)
	if rec.limited {
		limited = 1
	}
	b = binary.AppendUvarint(append(b, hintHolders), uint64(rec.at.UnixMilli()))
	b = decbuf.AppendString(append(b, limited), rec.tenant)
	for _, list := range [][]string{rec.holders, rec.zones} {
		b = binary.AppendUvarint(b, uint64(len(list)))
		for _, name := range list {
			b = decbuf.AppendString(b, name)
		}
	}
	return append(b, message...)
}

var errHint = errors.New("cannot read a hinted handoff record")

// readHint decodes a record. The streams refer to b.
func readHint(b []byte) (*hintRecord, error) {
	d := decbuf.Buf{B: b}
	version := d.Byte()
	if version != hintOneHolder && version != hintHolders {
		return nil, fmt.Errorf("%w: unknown version %d", errHint, version)
	}
	rec := &hintRecord{at: time.UnixMilli(int64(d.Uvarint())), limited: d.Byte() == 1, tenant: d.Text()}
	texts := func(n int) (list []string) {
		for range n {
			list = append(list, d.Text())
		}
		return list
	}
	if version == hintOneHolder {
		rec.holders = texts(1)
	} else {
		rec.holders = texts(d.Count(1))
		rec.zones = texts(d.Count(1))
	}
	if d.Failed() {
		return nil, d.Err(errHint)
	}
	var err error
	if rec.push, err = rpc.SplitPush(d.B); err != nil {
		return nil, fmt.Errorf("%w: %w", errHint, err)
	}
	return rec, nil
}
