package logfile

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
)

// fileID names a file whatever its path is. The system may give the ID of a deleted file to a new one.
type fileID struct {
	Device uint64 `json:"device"`
	Inode  uint64 `json:"inode"`
}

// windowSize is the number of bytes that each checksum of a fingerprint covers at most.
const windowSize = 1024

// fingerprint recognizes the first Size bytes of a file: in the file after it has grown, and in a copy.
type fingerprint struct {
	Size int64 `json:"size"`
	// Modified is the time of the file's last change, in nanoseconds since 1970.
	Modified int64 `json:"modified"`
	// Head is the checksum of the first line, which has HeadSize bytes. Tail is the checksum of the last window.
	HeadSize int    `json:"head_size"`
	Head     uint32 `json:"head"`
	Tail     uint32 `json:"tail"`
	// Packed is set if the bytes are compressed data.
	Packed bool `json:"packed,omitempty"`
}

func fingerprintOf(file *os.File, info fs.FileInfo) (fingerprint, error) {
	size := info.Size()
	head, err := windowBefore(file, min(size, windowSize))
	if err != nil {
		return fingerprint{}, err
	}
	tail, err := windowBefore(file, size)
	packed := isPackedHead(head)
	if end := bytes.IndexByte(head, '\n'); end >= 0 {
		head = head[:end+1]
	}
	return fingerprint{
		Size:     size,
		Modified: info.ModTime().UnixNano(),
		HeadSize: len(head),
		Head:     crc32.ChecksumIEEE(head),
		Tail:     crc32.ChecksumIEEE(tail),
		Packed:   packed,
	}, err
}

func windowBefore(file *os.File, end int64) ([]byte, error) {
	window := make([]byte, min(end, windowSize))
	_, err := file.ReadAt(window, end-int64(len(window)))
	return window, err
}

// isIn reports whether a file begins with the bytes of the fingerprint. An error leaves that open.
func (p *fingerprint) isIn(file *os.File) (bool, error) {
	head, err := windowBefore(file, int64(p.HeadSize))
	var tail []byte
	if err == nil {
		tail, err = windowBefore(file, p.Size)
	}
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	return err == nil && crc32.ChecksumIEEE(head) == p.Head && crc32.ChecksumIEEE(tail) == p.Tail, err
}

// textOf returns the bytes of a file, decompressed if unpack is set. Damaged data end where the damage begins.
func textOf(file *os.File, unpack bool) io.Reader {
	whole := io.NewSectionReader(file, 0, math.MaxInt64)
	if !unpack {
		return whole
	}
	text, err := Unpack(whole)
	if err != nil {
		return bytes.NewReader(nil)
	}
	return text
}

// beginsText reports whether a text has the first line of the fingerprint.
func (p *fingerprint) beginsText(text io.Reader) bool {
	head := make([]byte, p.HeadSize)
	_, err := io.ReadFull(text, head)
	return p.Size > 0 && err == nil && crc32.ChecksumIEEE(head) == p.Head
}

// tailOf returns the size of a text up to a limit, and the checksum of the window before that size.
func tailOf(text io.Reader, limit int64) (size int64, tail uint32) {
	var window []byte
	buf := make([]byte, 32<<10)
	for text = io.LimitReader(text, limit); ; {
		n, err := text.Read(buf)
		size += int64(n)
		window = append(window, buf[max(0, n-windowSize):n]...)
		window = window[max(0, len(window)-windowSize):]
		if err != nil {
			return size, crc32.ChecksumIEEE(window)
		}
	}
}

func isPackedHead(head []byte) bool { return compressionOf(head) != nil || isSkippable(head) }
