package cli

import (
	"errors"
	"strconv"
	"strings"
)

// Pairs returns the function of a flag that adds NAME=VALUE to a map. The value may be quoted.
func Pairs(into map[string]string) func(string) error {
	return func(text string) error {
		name, value, ok := strings.Cut(text, "=")
		if name = strings.TrimSpace(name); !ok || name == "" {
			return errors.New("expected name=value")
		}
		if s, err := strconv.Unquote(value); err == nil {
			value = s
		}
		into[name] = value
		return nil
	}
}
