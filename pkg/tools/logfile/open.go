package logfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"logstore/internal/textenc"
)

// File is a file that may be compressed.
type File struct {
	io.Reader
	io.Closer
}

// Open opens a file and decompresses gzip, zstd, bzip2, xz and lz4, whatever its name.
func Open(path string) (*File, error) {
	f, _, err := openChecked(path, os.O_RDONLY, nil)
	if err != nil {
		return nil, err
	}
	text, err := Unpack(f)
	if err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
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

// skipHole skips the zeros at the beginning of a file, and returns what begin returns for the rest. A program that keeps
// its offset leaves such a hole when its log is truncated.
func skipHole(in *bufio.Reader) (*bufio.Reader, []byte, error) {
	for {
		_, head, err := begin(in, in.Size())
		zeros := len(head) - len(bytes.TrimLeft(head, "\x00"))
		if err != nil || zeros == 0 {
			return in, head[:min(len(head), headSize)], err
		}
		_, _ = in.Discard(zeros) // They are buffered.
	}
}

// headSize is the size of the sample in which the encoding is detected.
const headSize = 8 << 10

// decoded converts a text to UTF-8, if its encoding can be detected at the beginning.
func decoded(r io.Reader, opts *Options) (io.Reader, error) {
	in, head, err := begin(r, headSize)
	if err != nil {
		return nil, err
	}
	if hasPrefix(head, "\xff\xfe\x00\x00") || hasPrefix(head, "\x00\x00\xfe\xff") {
		return nil, &NoTextError{"it is in UTF-32: convert it with iconv -f UTF-32 -t UTF-8"}
	}
	if len(head) >= 2 && (head[0] == 0xff && head[1] == 0xfe || head[0] == 0xfe && head[1] == 0xff) || bytes.HasPrefix(head, []byte{0xef, 0xbb, 0xbf}) {
		return textenc.Reader(in), nil
	}
	if opts.Encoding != nil {
		if in, head, err = begin(decodeNamed(in, opts), headSize); err != nil {
			return nil, err
		}
	}
	if opts.Binary {
		return in, nil
	}
	if bytes.HasPrefix(head, make([]byte, 4)) && !opts.Raw {
		if in, head, err = skipHole(in); err != nil {
			return nil, err
		}
	}
	if bytes.HasPrefix(head, []byte("__CURSOR=")) {
		return in, nil
	}
	var zeros [2]int // at even and odd indexes
	first := head[:min(len(head), 512)]
	for i, c := range first {
		if c == 0 {
			zeros[i%2]++
		}
	}
	switch half := len(first) / 2; {
	case zeros[1] > half*3/4 && zeros[0] < half/8:
		return transform.NewReader(in, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()), nil
	case zeros[0] > half*3/4 && zeros[1] < half/8:
		return transform.NewReader(in, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()), nil
	}
	if err := checkIsText(head); err != nil {
		return nil, err
	}
	if zeros[0]+zeros[1] > len(first)/10 && !opts.Raw {
		return nil, errUnknownBinary
	}
	return in, nil
}
