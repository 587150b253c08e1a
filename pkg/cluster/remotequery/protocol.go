package remotequery

import (
	"errors"
	"fmt"
	"math"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/decbuf"
	"logstore/pkg/cluster/rpc"
)

// The calls that query a member's recent logs.
const (
	selectSlices    = "select-slices"
	openName        = "open"
	openBlocks      = "open-blocks"
	openSlices      = "open-slices"
	labelNamesName  = "label-names"
	labelValuesName = "label-values"
	seriesName      = "series"
)

func init() {
	rpc.RegisterOperation(selectSlices, rpc.Operation{Name: "select"})
	rpc.RegisterOperation(openName, rpc.Operation{Name: openName})
	for _, call := range []string{labelNamesName, labelValuesName, seriesName} {
		rpc.RegisterOperation(call, rpc.Operation{Name: call, ServerOnly: true})
	}
}

// formatVersion is the version of all messages in FORMAT.md.
const formatVersion = 1

// The kinds of messages of a selection.
const (
	messageStreams byte = iota
	messageEnd
)

// The kinds of chunks in a selection.
const (
	chunkInline byte = iota
	chunkLater
	chunkRef
	chunkBlocks
	chunkMatches
)

// errMessage is wrapped by errors of messages that violate FORMAT.md.
var errMessage = errors.New("invalid query message from another member")

// decoder reads the parts of a message; after a failure everything is zero.
type decoder struct {
	decbuf.Buf
	builder labels.ScratchBuilder
}

// newDecoder checks the version and returns a decoder of the rest.
func newDecoder(b []byte) *decoder {
	d := &decoder{Buf: decbuf.Buf{B: b}}
	if v := d.Byte(); !d.Failed() && v != formatVersion {
		d.Fail(fmt.Sprintf("unsupported version %d", v))
	}
	return d
}

// err returns what is wrong with the message so far.
func (d *decoder) err() error { return d.Err(errMessage) }

// end returns what is wrong with the message, in which nothing may be left.
func (d *decoder) end() error { return d.End(errMessage) }

func (d *decoder) int() int { return int(d.Upto(math.MaxInt32)) }
