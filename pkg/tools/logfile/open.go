package logfile

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"
	"os"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"logstore/internal/textenc"
)

// ErrNoText is returned for a file that does not consist of text lines.
var ErrNoText = errors.New("this is no text")

// File is a file that may be compressed.
type File struct {
	io.Reader
	io.Closer
}

// Open opens a file and decompresses gzip, zstd, bzip2, xz and lz4, whatever its name.
func Open(path string) (*File, error) {
	f, err := os.Open(path) //nolint:gosec // the user names it
	if err != nil {
		return nil, err
	}
	text, err := Unpack(f)
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return &File{text, f}, nil
}

// begin waits for the first bytes of r and returns up to n of them without consuming them. It does not wait for more,
// since r may be a terminal.
func begin(r io.Reader, n int) (*bufio.Reader, []byte, error) {
	in := bufio.NewReaderSize(r, 64<<10)
	if _, err := in.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return nil, nil, err
	}
	head, err := in.Peek(min(n, in.Buffered()))
	return in, head, err
}

// Unpack returns the decompressed text of r.
func Unpack(r io.Reader) (io.Reader, error) {
	in, head, err := begin(r, 6)
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		return gzip.NewReader(in)
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}): // with concurrency 1 there is nothing to close
		return zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(512<<20))
	case bytes.HasPrefix(head, []byte("BZh")):
		return bzip2.NewReader(in), nil
	case bytes.HasPrefix(head, []byte("\xfd7zXZ\x00")):
		return xz.NewReader(in)
	case bytes.HasPrefix(head, []byte{0x04, 0x22, 0x4d, 0x18}):
		return lz4.NewReader(in), nil
	}
	return in, nil
}

// notText are file types that are often found among logs, by their magic bytes, with advice.
var notText = []struct{ magic, advice string }{
	{"PK\x03\x04", "it is a ZIP archive: unpack it first"},
	{"LPKSHHRH", "it is a journal of systemd: journalctl --file=FILE -o export | logstore push -input=log"},
	{"7z\xbc\xaf\x27\x1c", "it is a 7-Zip archive: unpack it first"},
	{"ElfFile\x00", "it is an event log of Windows: save it as CSV or text first"},
}

// NoTextError is an ErrNoText with advice.
type NoTextError struct{ Advice string }

// Error implements error.
func (e *NoTextError) Error() string {
	if e.Advice == "" {
		return ErrNoText.Error()
	}
	return ErrNoText.Error() + ": " + e.Advice
}

// Is matches ErrNoText.
func (e *NoTextError) Is(target error) bool { return target == ErrNoText }

// skipHole skips the zeros at the beginning of a file, and returns what begin returns for the rest. A program that keeps
// its offset leaves such a hole when its log is truncated.
func skipHole(in *bufio.Reader) (*bufio.Reader, []byte, error) {
	for {
		_, head, err := begin(in, in.Size())
		zeros := len(head) - len(bytes.TrimLeft(head, "\x00"))
		if err != nil || zeros == 0 {
			return in, head[:min(len(head), 512)], err
		}
		_, _ = in.Discard(zeros) // They are buffered.
	}
}

// decoded converts a text to UTF-8, if its encoding can be detected at the beginning. A raw text may be binary.
func decoded(r io.Reader, raw bool) (io.Reader, error) {
	in, head, err := begin(r, 512)
	if err != nil {
		return nil, err
	}
	if len(head) >= 2 && (head[0] == 0xff && head[1] == 0xfe || head[0] == 0xfe && head[1] == 0xff) || bytes.HasPrefix(head, []byte{0xef, 0xbb, 0xbf}) {
		return textenc.Reader(in), nil
	}
	if raw {
		return in, nil
	}
	if bytes.HasPrefix(head, make([]byte, 4)) {
		if in, head, err = skipHole(in); err != nil {
			return nil, err
		}
	}
	for _, f := range notText {
		if bytes.HasPrefix(head, []byte(f.magic)) {
			return nil, &NoTextError{f.advice}
		}
	}
	if len(head) > 262 && string(head[257:262]) == "ustar" {
		return nil, &NoTextError{"it is an archive: tar -xf FILE, then push the directory"}
	}
	if bytes.IndexByte(head, 0) < 0 || bytes.HasPrefix(head, []byte("__CURSOR=")) {
		return in, nil
	}
	var zeros [2]int // at even and odd indexes
	for i, c := range head {
		if c == 0 {
			zeros[i%2]++
		}
	}
	switch half := len(head) / 2; {
	case zeros[1] > half*3/4 && zeros[0] < half/8:
		return transform.NewReader(in, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()), nil
	case zeros[0] > half*3/4 && zeros[1] < half/8:
		return transform.NewReader(in, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()), nil
	case zeros[0]+zeros[1] > len(head)/10:
		return nil, &NoTextError{}
	}
	return in, nil
}
