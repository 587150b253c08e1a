package rules

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"go.yaml.in/yaml/v3"

	"logstore/internal/textenc"
	"logstore/internal/yamlerr"
)

// explainSyntax converts an error of the YAML parser to one that names the mistake and its line.
func explainSyntax(text []byte, err error) error {
	if p := textenc.Suspect(text); p != nil {
		return &Error{position: position{p.Line, p.Column}, Message: p.Message}
	}
	line, message := yamlerr.Explain(text, err, checkSyntax)
	if line == 0 {
		return errors.New("yaml: " + message)
	}
	return fmt.Errorf("yaml: line %d: %s", line, message)
}

// checkSyntax returns the first syntax error in the documents of a text.
func checkSyntax(text []byte) error {
	dec := yaml.NewDecoder(bytes.NewReader(text))
	for {
		if err := dec.Decode(new(yaml.Node)); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
