package meaning

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Exception is an error with a type or a stack trace. The zero value is no exception.
type Exception struct {
	// Type, Message and Stack are the fields that it was read from. Any of them may be missing.
	Type    Field
	Message Field
	Stack   Field

	// thrown and root are the lines of Stack with the exception, and with the exception that began its chain.
	thrown string
	root   string
	link   string
}

// nothing matches flags, counters and the ways to write "no error".
var nothing = regexp.MustCompile(`^(?i:<?nil>?|null|none|undefined|true|false|ok|[\s\d.,\[\]{}-]*)$`)

func saysSomething(f Field) bool {
	isSentence := len(f.Value) > len("undefined") && unicode.IsLetter(rune(f.Value[0])) // This is faster to see.
	return isSentence || !nothing.MatchString(f.Value)
}

// findFailure sets the exception and the error.
func (e *Entry) findFailure() {
	x := &e.Exception
	e.findStack()
	text := e.best(roleErrorText, func(f Field) bool { return f.Name != x.Stack.Name && saysSomething(f) })
	x.Type = e.best(roleErrorType, func(f Field) bool {
		belongs := f.owner == text.owner || text.Name == "" && x.thrown == ""
		return (belongs || f.rank == conventional) && saysSomething(f)
	})
	if text.Name != "" && (text.rank == conventional || text.owner == x.Type.owner) {
		x.Message = text
	}
	if x.Stack.Value == "" && x.Head() != "" {
		// Go's stacks have frames alone. A single line is something else, as in stack=prod.
		x.Stack = e.best(roleStack, func(f Field) bool {
			return f.rank == conventional || strings.Contains(f.Value, "\n")
		})
	}

	said := strings.Join(x.Lines(), "\n")
	e.Error = e.best(roleErrorText, func(f Field) bool {
		isPart := f.Name == x.Stack.Name || f.Name == x.Message.Name
		return !isPart && saysSomething(f) && !strings.Contains(said, OneLine(f.Value))
	})
}

// findStack looks for a stack trace with an exception: under the best name, in the message, and then anywhere.
func (e *Entry) findStack() {
	try := func(f Field, needsFrames bool) bool {
		if !strings.Contains(f.Value, "\n") {
			return false
		}
		text := WithoutEscapes(f.Value)
		s := parseStack(text)
		if s.thrown.len() == 0 || needsFrames && !s.hasFrames {
			return false
		}
		e.Exception = Exception{Stack: f, thrown: s.thrown.in(text), root: s.root.in(text), link: s.link}
		return true
	}
	if try(e.best(roleStack, saysSomething), false) || try(e.Message, false) {
		return
	}
	for _, f := range e.fields {
		if f != e.Message && try(f, f.role < roleErrorText) {
			return
		}
	}
	if e.Message.Name != "" {
		try(Field{Value: e.line}, false) // A stack trace may follow a line in logfmt.
	}
}

// Head returns the type and the message in one line.
func (x *Exception) Head() string {
	if x.Message.Name == "" {
		return OneLine(cmp.Or(x.thrown, x.Type.Value))
	}
	return Typed(OneLine(x.Type.Value), OneLine(x.Message.Value))
}

// Typed puts the type of an exception before its message, unless it adds nothing.
func Typed(class, message string) string {
	// Nearly all errors of Go have a type of these two packages.
	isGeneric := strings.HasPrefix(class, "*errors.") || strings.HasPrefix(class, "*fmt.")
	if class == "" || isGeneric || message == class || strings.HasPrefix(message, class+":") {
		return message
	}
	return class + ": " + message
}

// Root returns the exception that began the chain behind the words that link it, or "".
func (x *Exception) Root() string {
	if x.root == "" {
		return ""
	}
	return x.link + " " + OneLine(x.root)
}

// Lines returns the head and the root, as far as there are any.
func (x *Exception) Lines() []string { return nonEmpty(x.Head(), x.Root()) }

// Fields returns the names of the fields that the exception was read from.
func (x *Exception) Fields() []string { return nonEmpty(x.Type.Name, x.Message.Name, x.Stack.Name) }

func nonEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// Reasons returns all that the entry says about why something failed, including codes, without frames or repetitions.
func (e *Entry) Reasons() []string {
	const most = 8
	reasons, parts := e.Exception.Lines(), e.Exception.Fields()
	for _, f := range e.fields {
		isCode := strings.ContainsAny(f.Value, "123456789")
		if f.role < roleErrorText || slices.Contains(parts, f.Name) || !saysSomething(f) && !isCode {
			continue
		}
		text := firstLine(f.Value)
		repeated := slices.ContainsFunc(reasons, func(r string) bool { return strings.Contains(r, text) })
		if len(reasons) < most && !repeated {
			reasons = slices.DeleteFunc(reasons, func(r string) bool { return strings.Contains(text, r) })
			reasons = append(reasons, text)
		}
	}
	return reasons
}

// InMetadata reports whether a part of the exception is in the metadata, so that the line alone does not show it.
func (x *Exception) InMetadata() bool {
	return x.Type.InMetadata || x.Message.InMetadata || x.Stack.InMetadata
}
