package engine

import (
	"encoding/binary"
	"math"
	"strconv"

	"logstore/internal/decbuf"
	"logstore/internal/shortcut"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
)

var (
	sharedOutcomesSwitch = shortcut.NewSwitch("shared-outcomes")
	sharedOutcomes       = shortcut.New("combination: decided in an earlier block")
)

// knownOutcomes has the outcomes of the combinations in the earlier blocks of a stream. Blocks mostly have the same
// combinations, and a lookup costs much less than an extraction.
type knownOutcomes struct {
	byKey map[string]outcome
	bytes int64
	// hits is the number of successful lookups.
	hits int
}

const (
	// maxKnownBytes bounds the outcomes of a worker. A stream with more combinations rarely repeats them.
	maxKnownBytes = 512 << 10
	// knownOverhead is about the memory of an outcome without its key.
	knownOverhead = 128
)

// forgetOutcomes must be called when the worker leaves a stream.
func (w *worker) forgetOutcomes() {
	sharedOutcomes.Taken(w.known.hits)
	w.grown -= w.known.bytes
	w.known = knownOutcomes{}
}

// outcomeOf returns the outcome of entry i of the current block.
func (w *worker) outcomeOf(b *binding, s *blockplan.Step, i int) outcome {
	known := &w.known
	// The first block of a chunk may be the only one of a slow stream.
	pays := s.Columns != nil && w.fields.Extracts() && known.bytes < maxKnownBytes && (s.Number > 0 || known.bytes > 0)
	if !pays || w.scarce || w.hashes != nil || sharedOutcomesSwitch.Off() {
		w.columns.valuesOf(w, i)
		return w.decide(b, s)
	}

	w.key = w.appendCombination(w.key[:0], s, i)
	if o, ok := known.byKey[string(w.key)]; ok {
		known.hits++
		return o
	}
	if known.byKey == nil {
		known.byKey = map[string]outcome{}
	}
	key, bytes := string(w.key), int64(knownOverhead+len(w.key))
	w.columns.valuesOf(w, i)
	o := w.decide(b, s)
	known.byKey[key] = o
	known.bytes += bytes
	w.grown += bytes
	return o
}

// appendCombination appends all that the outcome of entry i depends on, apart from its stream.
func (w *worker) appendCombination(key []byte, s *blockplan.Step, i int) []byte {
	const absent = 0xff
	r := &w.columns
	key = strconv.AppendBool(key, w.fields.DetectsLevelsAt(s.First))
	for k := range r.fields {
		c, class, v := &r.fields[k], pipeline.Odd, 0.0
		if len(c.Values) == 0 || c.Index[i] == 0 {
			key = append(key, absent)
			continue
		}
		if r.folded[k] {
			class, v = w.fields.ClassOf(w.slot, k, c, int(c.Index[i]))
		}
		if key = append(key, byte(class)); class == pipeline.Odd {
			key = decbuf.AppendString(key, c.Text(int(c.Index[i])))
		} else if class >= pipeline.Coarse {
			key = binary.LittleEndian.AppendUint64(key, math.Float64bits(v))
		}
	}
	w.meta = metadataOf(w.meta[:0], r.metadata, i)
	for _, p := range w.meta {
		key = decbuf.AppendString(decbuf.AppendString(key, p.Name), p.Value)
	}
	return key
}
