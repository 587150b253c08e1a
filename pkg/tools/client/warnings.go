package client

import (
	"bytes"
	"encoding/json"
	"strings"

	"logstore/pkg/ruler/rules"
)

// OnWarning returns a client that also calls observe for each warning. Config.Warn still gets all warnings.
func (c *Client) OnWarning(observe func(warning string)) *Client {
	observed := *c
	observed.cfg.Warn = func(warning string) {
		c.cfg.Warn(warning)
		observe(warning)
	}
	return &observed
}

// AcceptsIncomplete reports whether the user takes results that may lack lines, by the query tag for that.
func (c *Client) AcceptsIncomplete() bool {
	return strings.Contains(c.cfg.Headers.Get("X-Query-Tags"), "incomplete=ok")
}

// readWarnings returns the warnings in the body of any route: the comments before YAML, or the member "warnings" of
// each top-level JSON object.
func readWarnings(body []byte) (warnings []string) {
	for line := range bytes.Lines(body) {
		warning, ok := bytes.CutPrefix(line, []byte(rules.WarningComment))
		if !ok {
			break
		}
		warnings = append(warnings, string(bytes.TrimSpace(warning)))
	}

	// Most answers have no warning, and need not be parsed twice.
	if !bytes.Contains(body, []byte(`"warnings"`)) {
		return warnings
	}
	for objects := json.NewDecoder(bytes.NewReader(body)); ; {
		var object struct{ Warnings []string }
		if objects.Decode(&object) != nil {
			return warnings
		}
		warnings = append(warnings, object.Warnings...)
	}
}
