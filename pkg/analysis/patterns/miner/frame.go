package miner

import (
	"hash/maphash"
	"strconv"
	"strings"
	"unsafe"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
)

// frame locates the message within a line.
type frame struct {
	// from and to are the offsets of the message.
	from int
	to   int
	// key is the offset of the message's key, and value the offset behind the key and the opening quote. Both are 0
	// if the message is not a field.
	key   int
	value int
	// quotings counts the quoted strings that the message lies in, and closing is the quote that follows it.
	quotings int
	closing  string
	// site is the hash of the line's call site, or 0.
	site uint64
}

var siteSeed = maphash.MakeSeed()

// bytesOf returns the bytes of a string for a function that only reads them.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// locate finds the message of a line. Of a message with several lines it takes the first.
func locate(line string, keys []string) frame {
	header := logline.Parse(bytesOf(line))
	f := frame{from: len(line) - len(header.Message), to: len(line)}
	if header.CallSite != nil {
		f.site = maphash.Bytes(siteSeed, header.CallSite)
	}
	newline := "\n"
	if field := messageField(line[f.from:], keys); field.to > 0 {
		f.key, f.value, f.to = f.from+field.key, f.from+field.value, f.from+field.to
		if f.quotings, f.closing = field.quotings, field.closing; f.quotings > 0 {
			newline = strings.Repeat(`\`, 1<<(f.quotings-1)) + "n"
		}
		f.from, f.site = f.value, callerField(line)
		// Container runtimes put a whole line into the field.
		if inner := logline.Parse(bytesOf(line[f.from:f.to])); inner.Time != nil {
			f.from = f.to - len(inner.Message)
		}
	}
	if i := strings.Index(line[f.from:f.to], newline); i > 0 && line[f.from+i-1] != '\\' {
		if f.from+i+len(newline) < f.to {
			f.to, f.closing = f.from+i, ""
		}
	}
	return f
}

// callerField returns the hash of the call site in the field that zap, zerolog and go-kit write, or 0.
func callerField(line string) uint64 {
	_, rest, ok := strings.Cut(line, "caller")
	if !ok || !strings.HasPrefix(rest, "=") && !strings.HasPrefix(rest, `":"`) {
		return 0
	}
	rest = strings.TrimLeft(rest, `=":`)
	if end := strings.IndexAny(rest, `" `); end >= 0 {
		rest = rest[:end]
	}
	if !strings.Contains(rest, ":") {
		return 0
	}
	return maphash.String(siteSeed, rest)
}

// cut replaces the tokens of s by those of a line, and returns the place of the message. With literal, variables keep
// their text.
func (s *shape) cut(line string, cfg *Config, literal bool) frame {
	seen := truncate.Prefix(line, cfg.MaxLine)
	f := locate(seen, cfg.MessageKeys)
	s.cutFrame(line, len(seen), f, cfg, literal)
	if len(s.words) == 0 && f.value == 0 && f.to-f.from < len(seen) {
		f = frame{to: len(seen)} // The words of the header say more than a wildcard.
		s.cutFrame(line, len(seen), f, cfg, literal)
	}
	return f
}

// cutFrame cuts a line, of which seen bytes are mined, whose message is at f.
func (s *shape) cutFrame(line string, seen int, f frame, cfg *Config, literal bool) {
	z := tokenizer{
		tokens:    s.tokens[:0],
		maxTokens: min(cfg.MaxTokens, maxTokens),
		escaped:   f.quotings > 0,
		truncated: f.to == seen && seen < len(line),
		literal:   literal,
	}
	if f.key > 0 {
		z.add("", frameWildcard)
	}
	if key := line[f.key:f.value]; strings.Contains(key, "<") {
		z.add("", frameWildcard)
	} else if key != "" {
		z.add(key, frameText)
	}
	if f.from > f.value {
		z.add("", frameWildcard)
		if f.from-f.value > 1 && line[f.from-1] == ' ' {
			z.add(" ", frameText)
		}
	}
	z.message(line[f.from:f.to])
	end := f.to
	if f.closing != "" {
		z.add(f.closing, frameText)
		end += len(f.closing)
	}
	if end < len(line) {
		z.add("", frameWildcard)
	}
	s.tokens = z.tokens
	s.index()
}

// unescape returns the text of a token of a quoted message, without the escapes of JSON and logfmt.
func unescape(t token) string {
	if t.kind != separator || len(t.text) < 2 || t.text[0] != '\\' {
		return t.text
	}
	if text, err := strconv.Unquote(`"` + t.text + `"`); err == nil {
		return text
	}
	return strings.TrimPrefix(t.text, `\`)
}
