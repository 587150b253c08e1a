package meaning

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"logstore/internal/truncate"
)

const (
	// wildcard stands for any text in a pattern, as it does for the filter |>.
	wildcard = "<_>"
	// maxWords and maxCompared, in bytes, bound the part of an error that tells it from others. The words come first,
	// because their number does not depend on the lengths of IDs.
	maxWords    = 30
	maxCompared = 1000
	// WithoutBody is the stage of LogQL that selects the entries without a body.
	WithoutBody = "!~ `\\S`"
)

// Failure has what tells one error from another. The zero value is no failure.
type Failure struct {
	// Class is the type of the exception. ClassField is the field that has it, unless it is a part of Message.
	Class      string
	ClassField Field
	// Message is the exception's message or the error. Root is the exception that began the chain, and Link the words
	// that lead to it.
	Message Excerpt
	Root    Excerpt
	Link    string
	// Detail is a further error that the entry has. Either of the two may be the one that is always the same.
	Detail Excerpt
	// IsException is set if Message is of an exception.
	IsException bool
}

// Excerpt is a text in one line, with the field that it is from.
type Excerpt struct {
	Text string
	From Field
	Fit  Fit
}

// Fit says how an excerpt differs from the value of its field. It is a set of flags.
type Fit uint8

const (
	// partial is set if the value has further text, and respaced if it has other white space or colours.
	partial Fit = 1 << iota
	respaced
)

func excerptOf(text string, from Field) Excerpt {
	x := Excerpt{Text: OneLine(text), From: from}
	if x.Text == "" {
		return Excerpt{}
	}
	if text != from.Value || strings.TrimSpace(text) != text {
		x.Fit |= partial
	}
	kept := strings.TrimSuffix(x.Text, gap)
	if strings.Count(kept, " ") >= maxWords {
		kept = strings.Join(strings.SplitN(kept, " ", maxWords+1)[:maxWords], " ")
	}
	kept = truncate.Prefix(kept, maxCompared)
	if !strings.Contains(from.Value, kept) {
		x.Fit |= respaced
	}
	if len(kept) < len(x.Text) {
		x.Text = kept + wildcard
	}
	return x
}

// className matches the class at the beginning of the line of an exception.
var className = regexp.MustCompile(`^[\w.$\\]+`)

// Failure returns the exception, or else the error.
func (e *Entry) Failure() Failure {
	x := &e.Exception
	f := Failure{Root: excerptOf(x.root, x.Stack), Link: x.link, IsException: true}
	switch {
	case x.Message.Name != "":
		f.Class, f.ClassField = x.Type.Value, x.Type
		f.Message = excerptOf(x.Message.Value, x.Message)
	case x.thrown != "":
		f.Class = className.FindString(x.thrown)
		f.Message = excerptOf(x.thrown, x.Stack)
	case e.Error.Name != "":
		f.Class, f.ClassField = x.Type.Value, x.Type
		f.Message = excerptOf(withoutFrames(e.Error.Value), e.Error)
		f.IsException = false
	case x.Type.Name != "":
		f.Class = x.Type.Value
		f.Message = excerptOf(x.Type.Value, x.Type)
	default:
		return Failure{}
	}
	detail := e.errorBeside(f.Message.From)
	f.Detail = excerptOf(withoutFrames(detail.Value), detail)
	return f
}

// errorBeside returns an error that adds to the exception and to a field. A bare name such as err comes first.
func (e *Entry) errorBeside(first Field) Field {
	adds := func(f Field) bool {
		if f.Name == first.Name || f.Name == e.Exception.Stack.Name || !saysSomething(f) {
			return false
		}
		said := strings.Join(append(e.Exception.Lines(), OneLine(first.Value)), "\n")
		return !strings.Contains(said, OneLine(withoutFrames(f.Value)))
	}
	isBare := func(f Field) bool { return f.Name == f.owner && adds(f) }
	return cmp.Or(e.best(roleErrorText, isBare), e.best(roleErrorText, adds))
}

// withoutFrames returns the first line of an error that is followed by frames, and any other error whole.
func withoutFrames(text string) string {
	if strings.Contains(text, "\n") && parseStack(text).hasFrames {
		return firstLine(text)
	}
	return text
}

var (
	// codeName matches the word before the code of an error, and errorCode a code that needs no such word.
	codeName  = regexp.MustCompile(`(?i)^\W*(status|code|errno|error|http|sqlstate|signal|returned|answered)\W*$`)
	errorCode = regexp.MustCompile(
		`^\W*((ORA|ERR|E|TS|HTTP)[-_]?|(status|code|errno)=)\d{1,5}\W*$|^[A-Z]+[-_]?\d{1,5}:$`)
	// possibleCode matches a code such as PG-1062, but also an ID such as SKU-1062.
	possibleCode = regexp.MustCompile(`^\W*[A-Z]+[-_]?\d{1,5}\W*$`)
	// classWord matches the class of an exception, which may have digits.
	classWord = regexp.MustCompile(`^[A-Za-z][\w.$]*(Error|Exception|\.[A-Z][A-Za-z]+):?$`)
)

// WithoutVariables replaces the paths, the addresses and the words with digits in an error by wildcards, because IDs
// and durations do not make it another error. Codes stay.
func WithoutVariables(text string) string { return replaceVariables(text, false) }

// WithoutCertainVariables is WithoutVariables, but keeps each word that may be a code. It suits a caller that unites
// the errors if they turn out to be many.
func WithoutCertainVariables(text string) string { return replaceVariables(text, true) }

func replaceVariables(text string, keepDoubtful bool) string {
	const longestCode = 8
	words := strings.Fields(text)
	for i, w := range words {
		if len(text) <= longestCode || !strings.ContainsAny(w, "/@0123456789") || strings.EqualFold(w, "i/o") {
			continue
		}
		isNamedCode := i > 0 && (keepDoubtful || len(w) <= longestCode) && codeName.MatchString(words[i-1])
		isNumber := w[0] >= '0' && w[0] <= '9' // Most variables are, and need none of the slow expressions.
		isCodeOrClass := !isNumber &&
			(errorCode.MatchString(w) || classWord.MatchString(w) || keepDoubtful && possibleCode.MatchString(w))
		switch {
		case isNamedCode || isCodeOrClass:
		case strings.ContainsFunc(w, func(r rune) bool { return r < '!' || r > '~' }):
			words[i] = variable.ReplaceAllLiteralString(w, wildcard)
		default:
			words[i] = wildcard
		}
	}
	return strings.Join(words, " ")
}

// variable matches a variable within a word. In a script without spaces, the word is a whole phrase.
var variable = regexp.MustCompile(`[[:graph:]]*[/@\d][[:graph:]]*`)

// Expression returns a regular expression for the excerpts that match a pattern. It is for a label filter on their
// field, or for a line filter if they have none.
func (f Fit) Expression(pattern string, inField bool) string {
	expr := f.literals(pattern, regexp.QuoteMeta)
	if f&respaced != 0 {
		// Colours may stand at either end.
		if inField {
			return "(?s).*" + expr + ".*"
		}
		return "(?s)" + expr
	}
	switch {
	case !inField:
		return expr + endOfLine
	case f&partial != 0:
		return "(?s:.*)" + expr + endOfLine + "(?s:.*)"
	}
	return "(?s)" + expr
}

// endOfLine keeps an error from matching the longer errors that begin with it.
const endOfLine = `\s*(?:\n|\x1b|$)`

// separators matches the text between two words.
var separators = regexp.MustCompile(`[^\pL\pN_]+`)

// literals joins the quoted literals of a pattern by expressions for its wildcards.
func (f Fit) literals(pattern string, quote func(string) string) string {
	parts := strings.Split(strings.ToValidUTF8(pattern, wildcard), wildcard)
	for i, literal := range parts {
		if f&respaced != 0 {
			// Escapes and colours have letters, so any text may lie between two words.
			words := separators.Split(literal, -1)
			for k := range words {
				words[k] = quote(words[k])
			}
			parts[i] = strings.Join(words, ".+")
		} else {
			parts[i] = quote(literal)
		}
	}
	return strings.Join(parts, ".+")
}

// escapable matches the characters that some encoder of JSON escapes.
var escapable = regexp.MustCompile(`[^\w ,.:;()\[\]{}*?!#%-]+`)

// stage returns the stage that selects the entries with an excerpt, whatever its variables are.
func (e *Entry) stage(x Excerpt) string {
	pattern := WithoutVariables(x.Text)
	switch {
	case x.Text == "":
		return ""
	case x.From.InMetadata && x.Fit == 0 && pattern == x.From.Value:
		return fmt.Sprintf("| %s=%q", x.From.Name, pattern)
	case x.From.InMetadata:
		return fmt.Sprintf("| %s=~%q", x.From.Name, x.Fit.Expression(pattern, true))
	case x.From.Name == "":
		return "|~ " + strconv.Quote(x.Fit.Expression(pattern, false))
	}

	// A parser would fail on the other lines of the stream. So the filter looks at the field as the line writes it.
	expr := x.Fit.literals(pattern, func(literal string) string {
		if strings.Contains(e.line, x.Text) {
			return regexp.QuoteMeta(literal)
		}
		return Fit(0).literals(escapable.ReplaceAllLiteralString(literal, wildcard), regexp.QuoteMeta)
	})
	if strings.Contains(e.line, `"`+x.Text+`"`) {
		expr = `"` + expr + `"`
	}
	return "|~ " + strconv.Quote(expr)
}

// SameEvent returns the stages of LogQL that select the entries without a body that have this entry's event name and
// type of exception.
func (e *Entry) SameEvent() string {
	class := e.Exception.Type
	return fmt.Sprintf("| %s=%q | %s=%q %s",
		EventName, e.Event(), cmp.Or(class.Name, "exception_type"), class.Value, WithoutBody)
}

// SameError returns the stages of LogQL that select the entries with the same failure, whatever IDs it has, or "". For
// an entry without a body they select the same event, too.
func (e *Entry) SameError() string {
	f := e.Failure()
	class := e.stage(excerptOf(f.ClassField.Value, f.ClassField))
	if !e.HasBody() {
		class = e.SameEvent()
	}
	return strings.Join(nonEmpty(class, e.stage(f.Message), e.stage(f.Root), e.stage(f.Detail)), " ")
}
