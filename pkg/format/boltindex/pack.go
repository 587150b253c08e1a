package boltindex

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// gzipLevel is the level of uploaded files. Rows are mostly base64 of hashes, which no level compresses below six bits a
// character, so a fast one suffices.
const gzipLevel = 3

// Compress returns the gzip of a file that is not being written.
func Compress(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("cannot compress index file: %w", err)
	}
	defer f.Close()
	size := int64(0)
	if info, err := f.Stat(); err == nil {
		size = info.Size()
	}
	out, err := compress(f, size)
	if err != nil {
		return nil, fmt.Errorf("cannot compress index file %s: %w", path, err)
	}
	return out, nil
}

// CompressBytes returns the gzip of a file that is in memory.
func CompressBytes(b []byte) ([]byte, error) { return compress(bytes.NewReader(b), int64(len(b))) }

func compress(r io.Reader, size int64) ([]byte, error) {
	var buf bytes.Buffer
	buf.Grow(int(size / 3))
	zw, err := gzip.NewWriterLevel(&buf, gzipLevel)
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(zw, r); err != nil {
		return nil, err
	}
	if err := zw.Close(); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}

// Unpack writes an index object to a file that is complete, checked and on disk when Unpack returns. compressed is set
// if the object is gzip. The caller names a temporary path and renames it.
func Unpack(path string, object io.Reader, compressed bool) error {
	return UnpackWith(path, object, compressed, Check)
}

// UnpackWith is Unpack for an object of another format, which check validates. A damaged gzip wraps ErrCorrupt.
func UnpackWith(path string, object io.Reader, compressed bool, check func(path string) error) error {
	return UnpackAdmitted(path, object, compressed, check, nil)
}

// admittedWriter asks admit before each write.
type admittedWriter struct {
	to    io.Writer
	admit func(bytes int) error
}

func (w admittedWriter) Write(p []byte) (int, error) {
	if err := w.admit(len(p)); err != nil {
		return 0, err
	}
	return w.to.Write(p)
}

// UnpackAdmitted is UnpackWith for a file that needs the permission of admit to grow. admit may be nil.
func UnpackAdmitted(
	path string, object io.Reader, compressed bool, check func(path string) error, admit func(bytes int) error,
) (err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return fmt.Errorf("cannot unpack index file: %w", err)
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(path)
		}
	}()
	var to io.Writer = f
	if admit != nil {
		to = admittedWriter{f, admit}
	}
	if compressed {
		zr, err := gzip.NewReader(object)
		if err != nil {
			return gzipError(path, err)
		}
		if _, err := io.Copy(to, zr); err != nil {
			return gzipError(path, err)
		}
	} else if _, err := io.Copy(to, object); err != nil {
		return fmt.Errorf("cannot unpack index file %s: %w", path, err)
	}
	if err := f.Sync(); err != nil {
		return fmt.Errorf("cannot unpack index file %s: %w", path, err)
	}
	return check(path)
}

// gzipError wraps ErrCorrupt if the object caused the error, and not the disk.
func gzipError(path string, err error) error {
	if bad := flate.CorruptInputError(0); errors.As(err, &bad) || errors.Is(err, gzip.ErrHeader) || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		return fmt.Errorf("cannot unpack index file %s: %w: %w", path, ErrCorrupt, err)
	}
	return fmt.Errorf("cannot unpack index file %s: %w", path, err)
}
