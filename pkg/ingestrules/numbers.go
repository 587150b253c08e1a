package ingestrules

import (
	"bytes"
	"strings"

	"logstore/internal/jsonscan"
)

// maxKeyDistance bounds the search for the key of a number in an array.
const maxKeyDistance = 1 << 10

// quoteFor returns the quote that the replacement of a span needs on both sides, if any. A number of JSON needs one,
// also where the JSON is only a part of the text, or is escaped. The number gets the quote of its key, as it was sent.
func quoteFor(doc *document, dec *decoder, s span) string {
	if s.bare {
		return `"`
	}
	if len(bytes.TrimLeft(doc.text[s.start:s.end], "0123456789")) > 0 {
		return ""
	}

	plain, _ := dec.Decode(doc.text)
	start, startsWhole := dec.PlainPosition(s.start)
	end, endsWhole := dec.PlainPosition(s.end)
	after := bytes.TrimLeft(plain[end:], jsonBlanks)
	if !startsWhole || !endsWhole || len(after) == 0 || strings.IndexByte(",}]", after[0]) < 0 {
		return ""
	}

	from := max(0, start-maxKeyDistance)
	key := keyBefore(stringOf(plain[from:start]))
	name := strings.TrimRight(key, `"`) // CSV doubles its quotes.
	quote := stringOf(doc.text[dec.SentPosition(from+len(name)):dec.SentPosition(from+len(key))])

	// In valid JSON, a quote that is not escaped begins the string that has the number, as in ":1,".
	if closing, _ := jsonscan.StringEnd(bytesOf(quote), 0); closing >= 0 && doc.valid() {
		return ""
	}
	return quote
}

// jsonBlanks may stand between the tokens of JSON. A form writes a space as a plus.
const jsonBlanks = " \t\r\n+"

// keyBefore returns a text up to its last colon, if a value or an element of an array of numbers may follow the text.
func keyBefore(text string) string {
	text = strings.TrimRight(text, jsonBlanks)
	if strings.HasSuffix(text, ",") {
		text = strings.TrimRight(text, jsonBlanks+"0123456789,.-")
		if !strings.HasSuffix(text, "[") {
			return ""
		}
	}

	key, found := strings.CutSuffix(strings.TrimRight(text, jsonBlanks+"["), ":")
	if !found {
		return ""
	}
	return strings.TrimRight(key, jsonBlanks)
}
