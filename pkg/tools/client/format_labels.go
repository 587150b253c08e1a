package client

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// FormatLabels returns labels as a push names its stream: {app="web", env="prod"}.
func FormatLabels(labels map[string]string) string {
	var out strings.Builder
	out.WriteByte('{')
	for i, name := range slices.Sorted(maps.Keys(labels)) {
		if i > 0 {
			out.WriteString(", ")
		}
		out.WriteString(name + "=" + strconv.Quote(labels[name]))
	}
	out.WriteByte('}')
	return out.String()
}
