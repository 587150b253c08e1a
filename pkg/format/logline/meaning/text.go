package meaning

import (
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
)

const (
	// maxOneLine bounds the result of OneLine, and maxTitle a title.
	maxOneLine = 2000
	maxTitle   = 400
	// partSeparator stands between the parts of a title.
	partSeparator = " · "
	// tracebackHeading is how Python announces its frames.
	tracebackHeading = "Traceback (most recent call last):"
)

// escapes matches the escape sequences of terminals, as ECMA-48 and ECMA-35 define them. The stage decolorize stays
// closer to Loki's answers.
var escapes = regexp.MustCompile(`(?:\x1b\[|\x{9b})[\x30-\x3f]*[\x20-\x2f]*[\x40-\x7e]` + // colours and the like
	`|\x1b[\]PX^_][^\x07\x1b\x{9c}\n]*(?:\x07|\x1b\\|\x{9c})` + // control strings, such as titles and links
	`|\x1b[\x21-\x2f]*[\x30-\x5a\x5c\x5e-\x7e]`) // all others, such as the choice of a character set

// WithoutEscapes removes colours and the other escape sequences of terminals.
func WithoutEscapes(text string) string {
	if strings.Contains(text, "\x1b") || strings.Contains(text, "\u009b") {
		return escapes.ReplaceAllLiteralString(text, "")
	}
	return text
}

// OneLine returns the beginning of a text without colours, and with single blanks for its white space.
func OneLine(text string) string {
	text = cut(WithoutEscapes(text), maxOneLine)
	if !strings.Contains(text, "  ") && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return strings.TrimSpace(text)
	}
	return strings.Join(strings.Fields(text), " ")
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return strings.TrimSpace(line)
}

// leadingID matches an ID that a logger writes between the parts of its header, or behind it.
var leadingID = regexp.MustCompile(`^(?i:(?:trace|span|parent|request)[_.-]?id)(?:=|: ?)([\w-]*),? +`)

// loggerWithID matches the name of a logger that is followed by brackets with an ID, as OpenTelemetry adds them.
var loggerWithID = regexp.MustCompile(`^[\w.$-]+ +\[[^\]\n]*\b(?i:(?:trace|span)[_.-]?id)[=:][^\]\n]*\]:? +(?:- +)?`)

// withoutHeader returns the message of a plain text. It begins behind the IDs, which all entries of a trace share.
func withoutHeader(text string) string {
	header := logline.Parse(bytesOf(text))
	message := string(header.Shown)
	rest := message
	if end := len(loggerWithID.FindString(message)); len(message) < len(text) && end < len(message) {
		rest = message[end:]
	}
	for m := leadingID.FindStringSubmatch(rest); len(m) > 0 && m[0] != rest; m = leadingID.FindStringSubmatch(rest) {
		// A sentence about an ID begins in the same way: "trace_id: not found".
		isID := IDIn(m[1]) != "" && strings.ContainsAny(m[1], "0123456789")
		if isUnset := strings.HasSuffix(m[0], "=, "); !isID && !isUnset {
			break
		}
		rest = rest[len(m[0]):]
	}
	if rest == message {
		return message
	}
	if behind := logline.Parse(bytesOf(rest)); header.Time == nil || behind.Time == nil {
		return string(behind.Shown)
	}
	return rest
}

// ErrorText returns the error in one line, or "".
func (e *Entry) ErrorText() string { return OneLine(withoutFrames(e.Error.Value)) }

// Title says in one line what the entry is about: its exception, its message without a header, its error, its root
// cause and its request. Of an access log it is the request alone.
func (e *Entry) Title() string {
	_, message := e.splitMessage()
	message = firstLine(message)

	request := e.Request()
	target := strings.Join(nonEmpty(request.Status, request.Method, request.Path), " ")
	isWhole := e.Message.Name == "" || strings.TrimRight(e.Message.Value, "\r\n") == e.ProgramLine()
	onlyFields := isWhole && logline.FormatOf(bytesOf(e.ProgramLine())) == logline.JSON
	switch {
	case request.InText && strings.Contains(message, ` HTTP/`) && e.Exception.Head() == "":
		message, target = target, ""
	case onlyFields && target+e.Exception.Head()+e.Error.Name != "":
		message = ""
	case (request.Path != "" || request.InText) && strings.Contains(message, request.Path):
		target = ""
		if request.InText && !strings.Contains(message, request.Status) {
			target = request.Status // Gin writes the status among the fields of its header.
		}
	}
	return Title{
		Exception: e.Exception.Head(),
		Message:   OneLine(message),
		Error:     e.ErrorText(),
		Root:      e.Exception.Root(),
		Request:   target,
	}.String()
}

// Title has the parts of the title of an entry or of a pattern. Any of them may be empty.
type Title struct {
	Exception string
	Message   string
	Error     string
	Root      string
	Request   string
}

// String joins the parts without repetitions. It shortens the longest parts, so that none crowds out the cause.
func (t Title) String() string {
	if t.Exception != "" {
		if before, ok := strings.CutSuffix(t.Message, tracebackHeading); ok {
			t.Message = strings.TrimRight(strings.TrimSuffix(before, "Exception Group "), " +")
		}
		if strings.Contains(t.Exception, t.Message) {
			t.Message = ""
		}
	}
	if strings.Contains(cut(t.Message, maxTitle/2), t.Error) {
		t.Error = ""
	}

	parts := []*string{&t.Exception, &t.Message, &t.Error, &t.Root, &t.Request}
	slices.SortStableFunc(parts, func(a, b *string) int { return len(*a) - len(*b) })
	room := maxTitle - len(partSeparator)*(len(parts)-1)
	for i, part := range parts {
		*part = cut(*part, room/(len(parts)-i))
		room -= len(*part)
	}
	message := strings.Join(nonEmpty(t.Message, t.Error), ": ")
	return strings.Join(nonEmpty(t.Exception, message, t.Root, t.Request), partSeparator)
}

// Additions returns what the metadata adds to the line about the failure and the request.
func (e *Entry) Additions() []string { return e.missingFrom(e.line, false) }

// missingFrom returns the parts of the failure and the request that a text lacks. Unless the text is a shortened line,
// it has those of the line, if perhaps with escapes.
func (e *Entry) missingFrom(text string, shortened bool) (missing []string) {
	add := func(part, sign string, inMetadata bool) {
		if (inMetadata || shortened) && !strings.Contains(text, sign) {
			missing = append(missing, part)
		}
	}
	x := &e.Exception
	add(x.Head(), x.Head(), x.InMetadata())
	add(x.Root(), x.root, x.Stack.InMetadata)
	add(e.ErrorText(), e.ErrorText(), e.Error.InMetadata)
	if request := e.Request(); request.InMetadata {
		add(request.String(), request.Path, true)
	}
	return missing
}

// Quote returns the line and its Additions in at most limit bytes, without colours. A failure that is cut off the line
// is added, too. The name of an event stands for a missing body.
func (e *Entry) Quote(limit int) string {
	line := WithoutEscapes(e.line)
	if !e.HasBody() {
		line = OneLine(e.Message.Value)
	}
	added := e.Additions()
	if len(line) > limit {
		added = e.missingFrom(Shorten(line, limit/2), true) // Half of the room stays for the line.
	}
	for i := range added {
		added[i] = cut(added[i], limit/2/len(added)-len(partSeparator))
	}

	rest := strings.Join(nonEmpty(added...), partSeparator)
	if rest == "" {
		return Shorten(line, limit)
	}
	line = Shorten(strings.TrimSpace(line), limit-len(rest)-len(partSeparator))
	return strings.Join(nonEmpty(line, rest), partSeparator)
}
