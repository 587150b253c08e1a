package chunk

import (
	"fmt"

	"logstore/pkg/format/compress"
)

// OpenCheckpointed decodes a payload as a checkpoint of Loki's write-ahead log has it: its symbols are not compressed.
// It also returns the symbols, to which the entries of the head block refer. The chunk aliases payload, and has no
// header.
func OpenCheckpointed(payload []byte) (c *Chunk, symbols []string, err error) {
	l, blocks, err := readPayload(payload)
	if err == nil && l.symbols != nil {
		l.symbols.enc = compress.None
		err = l.symbols.load()
		symbols = l.symbols.strings
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read a chunk in a checkpoint: %w", err)
	}
	return &Chunk{Blocks: blocks, Version: l.version, Encoding: l.enc}, symbols, nil
}
