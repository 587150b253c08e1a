package comparetool

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"

	"logstore/internal/textenc"
	"logstore/internal/yamlerr"
)

const (
	// maxDocument limits a file of YAML or JSON, in bytes. A log may have any size.
	maxDocument = 64 << 20
	// maxEmbedded limits the sum of the texts in a file, which compression and YAML's aliases can multiply.
	maxEmbedded = 4 * maxDocument
)

// signsOfQueries match the keys that hold a query, and the objects that can hold one in an encoded form. Each begins
// with a literal, which makes the search fast.
var signsOfQueries = []*regexp.Regexp{
	regexp.MustCompile(`expr\\*["']?\s*:`),
	regexp.MustCompile(`type\\*"?\s*:\s*\\*"?(alerting|recording)\b`),
	regexp.MustCompile(`kind"?\s*:\s*"?(Secret|GrafanaDashboard)\b`),
	regexp.MustCompile(`binaryData"?\s*:`),
}

func mayHoldQueries(text []byte) bool {
	return slices.ContainsFunc(signsOfQueries, func(sign *regexp.Regexp) bool { return sign.Match(text) })
}

// jsonStart tells JSON from YAML in flow style, whose keys need no quotes.
var jsonStart = regexp.MustCompile(`^\s*[\[{][\[{\s]*"`)

// readDocuments walks each document of a text. JSON is YAML, too, but the YAML parser needs many times the memory.
func (c *collector) readDocuments(text []byte, s scope) error {
	if jsonStart.Match(text) {
		return c.readJSON(text, s)
	}
	return c.readYAML(text, s)
}

func (c *collector) readJSON(text []byte, s scope) error {
	for documents := json.NewDecoder(bytes.NewReader(text)); ; {
		var document any
		err := documents.Decode(&document)
		var invalid *json.SyntaxError
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, &invalid):
			line := 1 + bytes.Count(text[:min(int(invalid.Offset), len(text))], []byte("\n"))
			return fmt.Errorf("invalid JSON in line %d: %w", line, err)
		case err != nil:
			return fmt.Errorf("invalid JSON: %w", err)
		}
		c.walk(document, s)
	}
}

func (c *collector) readYAML(text []byte, s scope) error {
	for documents := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document any
		err := documents.Decode(&document)
		var partly *yaml.TypeError
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, &partly):
			// A mapping with a duplicate key is left out. The rest of the document is usable.
			c.add(query{source: s.source(), problem: "invalid YAML in " + partly.Errors[0]})
		case err != nil:
			return explainYAML(text, err)
		}

		// Plain text is a YAML document, too, and would be taken for an embedded text again.
		if _, isText := document.(string); !isText {
			c.walk(withTextKeys(document), s)
		}
	}
}

// helmAction matches the constructs of a chart's template that the annotations of rules do not have.
var helmAction = regexp.MustCompile(`\{\{-?\s*(include |toYaml |.*\.(Values|Release|Files)\.)`)

func explainYAML(text []byte, err error) error {
	if helmAction.Match(text) {
		return errors.New("this is a Helm chart template: pass the output of `helm template`")
	}
	line, message := yamlerr.Explain(text, err)
	if line == 0 {
		return fmt.Errorf("invalid YAML: %s", message)
	}
	return fmt.Errorf("invalid YAML in line %d: %s", line, message)
}

// withTextKeys gives a YAML value the types of a JSON value, in place where it can.
func withTextKeys(value any) any {
	switch value := value.(type) {
	case int:
		return float64(value)
	case []any:
		for i, element := range value {
			value[i] = withTextKeys(element)
		}
	case map[string]any:
		for key, element := range value {
			value[key] = withTextKeys(element)
		}
	case map[any]any:
		object := make(map[string]any, len(value))
		for key, element := range value {
			object[fmt.Sprint(key)] = withTextKeys(element)
		}
		return object
	}
	return value
}

// readEmbedded reads a text that is itself YAML or JSON, such as a file in a ConfigMap or in Helm's values.
func (c *collector) readEmbedded(value string, s scope) {
	if c.embedded > maxEmbedded {
		return // read reports that once for the file.
	}
	c.embedded += len(value)

	text, err := c.unpack(value)
	if err == nil && mayHoldQueries(text) {
		err = c.readDocuments(text, s)
	}
	if err != nil {
		c.add(query{source: s.source(), problem: fmt.Sprintf("the text of %q: %v", s.key, err)})
	}
}

// unpack removes the base64 of Secrets and binaryData, and the gzip of the operator's gzipJson.
func (c *collector) unpack(value string) ([]byte, error) {
	text, err := base64.StdEncoding.DecodeString(value)
	if err != nil {
		text = []byte(value)
	}

	if bytes.HasPrefix(text, []byte("\x1f\x8b\x08")) {
		unpacked, err := gzip.NewReader(bytes.NewReader(text))
		if err != nil {
			return nil, fmt.Errorf("invalid gzip: %w", err)
		}
		text, err = io.ReadAll(io.LimitReader(unpacked, maxDocument+1))
		c.embedded += len(text)
		switch {
		case err != nil:
			return nil, fmt.Errorf("invalid gzip: %w", err)
		case len(text) > maxDocument:
			return nil, errTooLarge
		}
	}
	return textenc.Decode(text), nil
}
