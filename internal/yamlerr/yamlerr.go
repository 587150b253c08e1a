package yamlerr

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Explain returns the line and the cause of err, a syntax error in text. The line is 0 if it is unknown.
// The message quotes nothing of the text, which may have secrets.
func Explain(text []byte, err error) (line int, message string) {
	message = strings.TrimPrefix(err.Error(), "yaml: ")
	if _, scanErr := fmt.Sscanf(message, "line %d:", &line); scanErr == nil {
		_, message, _ = strings.Cut(message, ": ")
	}

	const tab = "found a tab where only spaces are allowed"
	switch {
	case strings.HasPrefix(message, "unknown anchor"):
		return line, "a value that begins with * must be quoted"
	case strings.HasPrefix(message, "found character that cannot start any token"):
		return firstFailingLine(text, err), tab + ", or a value that must be quoted"
	case strings.HasPrefix(message, "found a tab character"):
		return firstFailingLine(text, err), tab
	case message == "did not find expected key",
		message == "did not find expected '-' indicator",
		message == "did not find expected <document start>",
		strings.HasSuffix(message, "are not allowed in this context"):
		return firstFailingLine(text, err), message + ": check the indentation and the quotes of this line"
	case strings.HasPrefix(message, "did not find expected"), strings.HasPrefix(message, "could not find expected"):
		return line, message // These messages quote only YAML's own punctuation.
	}

	if i := strings.IndexAny(message, "'\"`"); i > 0 {
		message = strings.TrimSpace(message[:i])
	}
	return line, message
}

// firstFailingLine returns how many lines of text it takes to cause err. The parser itself names the beginning of the
// enclosing block, which may be far above the mistake.
func firstFailingLine(text []byte, err error) int {
	ends := []int{0}
	for line := range bytes.Lines(text) {
		ends = append(ends, ends[len(ends)-1]+len(line))
	}
	return sort.Search(len(ends)-1, func(lines int) bool {
		got := Check(text[:ends[lines]])
		return got != nil && got.Error() == err.Error()
	})
}

// Check returns the first syntax error in the documents of a text.
func Check(text []byte) error {
	reader := yaml.NewDecoder(bytes.NewReader(text))
	for {
		switch err := reader.Decode(new(yaml.Node)); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}
