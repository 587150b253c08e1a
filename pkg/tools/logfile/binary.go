package logfile

import (
	"errors"
	"math/bits"
	"unicode/utf8"
)

// ErrNoText is returned for a file that does not consist of text lines.
var ErrNoText = errors.New("not a text file")

// NoTextError is an ErrNoText with advice.
type NoTextError struct{ Advice string }

// Error implements error.
func (e *NoTextError) Error() string { return ErrNoText.Error() + ": " + e.Advice }

// Is matches ErrNoText.
func (e *NoTextError) Is(target error) bool { return target == ErrNoText }

// errUnknownBinary is returned for binary data without a known magic.
var errUnknownBinary = &NoTextError{"unpack or convert it first; -input=raw stores any bytes as lines"}

const zipMagic = "PK\x03\x04"

// notText are file types that are often found among logs, by their magic bytes, with advice.
var notText = []struct{ magic, advice string }{
	{zipMagic, "it is a ZIP archive: unpack it first"},
	{journalMagic, "it is a systemd journal: use journalctl --file=FILE -o export | logstore push -input=log"},
	{"7z\xbc\xaf\x27\x1c", "it is a 7-Zip archive: unpack it first"},
	{"ElfFile\x00", "it is a Windows event log: save it as CSV or text first"},
	{"LZIP\x01", "it is compressed with lzip: unpack it first"},
	{"\x5d\x00\x00", "it is compressed with lzma: unpack it first"},
	{"\x1f\x9d", "it is compressed with compress: unpack it first"},
	{"\x89LZO\x00", "it is compressed with lzop: unpack it first"},
	{"\xff\x06\x00\x00", "it is compressed with Snappy: unpack it first"},
}

// checkIsText returns an ErrNoText if the first bytes of a file are binary data.
func checkIsText(head []byte) error {
	for _, f := range notText {
		if hasPrefix(head, f.magic) {
			return &NoTextError{f.advice}
		}
	}
	switch c := compressionOf(head); {
	case c != nil:
		return &NoTextError{"it is compressed with " + c.name + ", and cannot be followed"}
	case len(head) > 262 && string(head[257:262]) == "ustar":
		return &NoTextError{"it is an archive: tar -xf FILE, then push the directory"}
	case isBinary(head):
		return errUnknownBinary
	}
	return nil
}

// isBinary reports whether a sample has many control codes that texts do not use. A tenth of the bytes of compressed
// or encrypted data are such codes, of all kinds. Logs have few of them, or few kinds: the separators of FIX or Hive.
// Zeros do not count, because texts have them in holes and in UTF-16.
func isBinary(sample []byte) bool {
	const usual = 1<<0 | 1<<'\a' | 1<<'\b' | 1<<'\t' | 1<<'\n' | 1<<'\v' | 1<<'\f' | 1<<'\r' | 1<<'\x1b'
	count, kinds := 0, uint32(0)
	for _, c := range sample {
		if c < ' ' && uint32(usual)>>c&1 == 0 {
			count++
			kinds |= 1 << c
		}
	}
	// A short sample has room for only a few kinds.
	enough := 8
	if !utf8.Valid(sample) {
		enough = min(enough, 1+len(sample)/32)
	}
	return count*25 > len(sample) && bits.OnesCount32(kinds) >= enough
}

// errPackedTail is returned if compressed data follow the lines of a text, as after cat app.log app.log.1.gz.
var errPackedTail = errors.New("compressed data follows the text: pass each file as a separate argument")

// beginsPacked reports whether a line is the beginning of compressed data.
func beginsPacked(line []byte) bool {
	if len(line) < 4 || isDigit(line[0]) { // Most lines begin with a time.
		return false
	}
	c := compressionOf(line)
	return isSkippable(line) || hasPrefix(line, zipMagic) ||
		c != nil && (c.name != "bzip2" || hasPrefix(line[4:], "1AY&SY"))
}
