package refeval

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

var (
	quotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	escape       = regexp.MustCompile(`\\.`)
	control      = regexp.MustCompile(`[\x00-\x1f]`)
	// Characters for private use hide backslashes and escaped quotes from encoding/json.
	hideEscapes = strings.NewReplacer(`\\`, "\ue000\ue000", `\"`, "\ue000\ue001", `\`, "\ue000")
	showEscapes = strings.NewReplacer("\ue000", `\`, "\ue001", `"`)
)

// hideInvalidEscapes makes the strings of a JSON text valid, so that encoding/json reads past them.
func hideInvalidEscapes(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	return quotedString.ReplaceAllStringFunc(text, func(quoted string) string {
		if json.Valid([]byte(quoted)) {
			return quoted
		}
		return hideEscapes.Replace(quoted)
	})
}

// unquote returns the value of a quoted string. The documentation does not say what becomes of escapes that JSON does
// not have: \' is an apostrophe, and a string with any other one is invalid and stays as it is written.
func unquote(quoted string) (value string, valid bool) {
	plain := escape.ReplaceAllStringFunc(quoted, func(e string) string { return strings.Replace(e, `\'`, "'", 1) })
	// Unlike JSON, logfmt has control characters within quotes.
	plain = control.ReplaceAllStringFunc(plain, func(c string) string { return fmt.Sprintf(`\u%04x`, c[0]) })
	if json.Unmarshal([]byte(plain), &value) == nil {
		return value, true
	}
	return quoted[1 : len(quoted)-1], false
}
