package rules

import (
	"errors"
	"fmt"

	"logstore/internal/textenc"
	"logstore/internal/yamlerr"
)

// explainSyntax converts an error of the YAML parser to one that names the mistake and its line.
func explainSyntax(text []byte, err error) error {
	if p := textenc.Suspect(text); p != nil {
		return &Error{position: position{p.Line, p.Column}, Message: p.Message}
	}
	line, message := yamlerr.Explain(text, err)
	if line == 0 {
		return errors.New("yaml: " + message)
	}
	return fmt.Errorf("yaml: line %d: %s", line, message)
}
