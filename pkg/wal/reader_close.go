package wal

// Close releases the open segment of a reader that is not read to its end. The reader must not be used afterwards.
func (r *Reader) Close() { r.close() }
