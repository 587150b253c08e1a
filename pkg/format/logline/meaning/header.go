package meaning

import (
	"regexp"
	"strings"

	"logstore/pkg/format/logline"
)

// Header is what a logger wrote before a message, for a list that has columns for the time and the level.
type Header struct {
	// Text is the beginning of Entry.Message up to the message proper, without colours.
	Text string `json:"text"`
	// Source is the part of Text that says who wrote the line: thread, logger and the like.
	Source string `json:"source,omitempty"`
}

var (
	// headerID matches the ID of a trace or a span in a header.
	headerID = regexp.MustCompile(
		`\b(?i:(?:trace|span)[_.-]?id)(?:=|: ?)[\w-]*,? ?|\b[0-9a-f]{32}(?:[,-][0-9a-f]{16})?\b`)
	// bracketPadding matches an opening bracket with its padding, or with what a removed time has left behind it.
	bracketPadding = regexp.MustCompile(`\[[:\s]+`)
	// headerField matches a field of a header, which may have blanks within its brackets.
	headerField = regexp.MustCompile(`\[[^\]]*\]|[^\s|][^\s|\]]*\]?`)
)

const statusDigits = 3

// fieldPunctuation is what surrounds and separates the fields of a header.
const fieldPunctuation = "[]()<>-:,; "

// splitMessage returns the header of the message and the text behind it, both without colours.
func (e *Entry) splitMessage() (header, rest string) {
	message := WithoutEscapes(e.Message.Value)
	if e.Message.InMetadata || firstLine(message) == e.Exception.thrown {
		return "", message
	}
	rest = withoutHeader(message)
	return message[:len(message)-len(rest)], rest
}

// Header returns the header that Title leaves out. Its Source has the level only if that differs from shown.
func (e *Entry) Header(shown logline.Level) Header {
	text, _ := e.splitMessage()
	if text == "" {
		return Header{}
	}
	rest := text
	for range 2 { // Syslog or a container runtime may have added a second time.
		rest = strings.Replace(rest, string(logline.Parse(bytesOf(rest)).Time), "", 1)
	}
	rest = bracketPadding.ReplaceAllString(headerID.ReplaceAllString(rest, ""), "[")

	var kept []string
	for _, field := range headerField.FindAllString(rest, -1) {
		word := strings.Trim(field, fieldPunctuation)
		// An access log such as Gin's has the request's status there, which must keep its place.
		if len(word) == statusDigits && word == e.Request().Status {
			return Header{}
		}
		level := logline.LevelOfName(bytesOf(word))
		isShown := level != logline.NoLevel && level.Class() == shown.Class()
		if word != "" && !isShown {
			kept = append(kept, field)
		}
	}
	return Header{Text: text, Source: OneLine(strings.Join(kept, " "))}
}

// BeforeFields returns the time that kubectl or a container runtime wrote before a line in JSON or logfmt, or "".
func (e *Entry) BeforeFields() string {
	line := e.ProgramLine()
	rest := withoutTime(line)
	if len(rest) == len(line) || logline.FormatOf(bytesOf(rest)) == logline.Text {
		return ""
	}
	return line[:len(line)-len(rest)]
}
