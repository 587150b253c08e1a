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

// windowSize is the number of bytes that the head and the tail of a fingerprint cover at most.
const windowSize = 1024

// smallSize is the size up to which a fingerprint covers all bytes. A job may write such a file anew between two polls.
const smallSize = 64 << 10

// fingerprint recognizes the first Size bytes of a file: in the file after it has grown, and in a copy.
type fingerprint struct {
	Size int64 `json:"size"`
	// Modified is the time of the file's last change, in nanoseconds since 1970.
	Modified int64 `json:"modified"`
	// Head is the checksum of the first line, which has HeadSize bytes. Tail is the checksum of the last window.
	HeadSize int    `json:"head_size"`
	Head     uint32 `json:"head"`
	Tail     uint32 `json:"tail"`
	// Whole is the checksum of all bytes of a small file. It is 0 for other files, and from earlier releases.
	Whole uint32 `json:"whole,omitempty"`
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
	whole, wholeErr := checksumIfSmall(file, size)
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
		Whole:    whole,
		Packed:   packed,
	}, errors.Join(err, wholeErr)
}

func checksumIfSmall(file *os.File, size int64) (uint32, error) {
	if size > smallSize {
		return 0, nil
	}
	all := make([]byte, size)
	_, err := file.ReadAt(all, 0)
	return crc32.ChecksumIEEE(all), err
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
	var whole uint32
	if err == nil && p.Whole != 0 {
		whole, err = checksumIfSmall(file, p.Size)
	}
	if errors.Is(err, io.EOF) {
		return false, nil
	}
	holds := crc32.ChecksumIEEE(head) == p.Head && crc32.ChecksumIEEE(tail) == p.Tail && whole == p.Whole
	return err == nil && holds, err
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

// isInText reports whether a text with the first line of the fingerprint has its other bytes, too. It returns the size
// of the text, up to that of the fingerprint.
func (p *fingerprint) isInText(text io.Reader) (size int64, holds bool) {
	var window []byte
	var whole uint32
	buf := make([]byte, 32<<10)
	for text = io.LimitReader(text, p.Size); ; {
		n, err := text.Read(buf)
		size += int64(n)
		whole = crc32.Update(whole, crc32.IEEETable, buf[:n])
		window = append(window, buf[max(0, n-windowSize):n]...)
		window = window[max(0, len(window)-windowSize):]
		if err != nil {
			return size, size == p.Size && crc32.ChecksumIEEE(window) == p.Tail && (p.Whole == 0 || whole == p.Whole)
		}
	}
}

func isPackedHead(head []byte) bool { return compressionOf(head) != nil || isSkippable(head) }
