package refeval

import (
	"encoding/json"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
)

// This file has the rule for wrappers. It takes only the own fields of each line from package logline.

var levelFields = strings.Fields(`level LEVEL Level severity SEVERITY Severity SeverityText lvl LVL Lvl severity_text
	Severity_Text SEVERITY_TEXT LogLevel logLevel loglevel log_level levelname level_name error_severity _level _l _t`)

// layer is a line, or a line within it. message is the name of the field that has the next layer.
type layer struct {
	text    string
	message string
}

// layersOf returns a line, followed by the lines that up to four wrappers hold.
func layersOf(line string) (layers []layer) {
	for {
		layers = append(layers, layer{text: line})
		name, inner := messageOf(line)
		if name == "" || len(layers) > 4 {
			return layers
		}
		layers[len(layers)-1].message, line = name, strings.TrimRight(inner, "\r\n")
	}
}

// messageOf returns the message of a wrapper, and no name for any other line.
func messageOf(line string) (name, value string) {
	if logline.FormatOf([]byte(line)) == logline.Text {
		return "", ""
	}
	outermost, hasLevel := map[string]string{}, false
	new(logline.Reader).OwnValues([]byte(line), "", func(f *logline.Field) bool {
		name := string(f.Name)
		if f.Depth == 0 && !f.Aside && outermost[name] == "" {
			outermost[name] = string(f.Value)
		}
		isNestedLevel := f.Depth == 1 && !f.InArray && strings.HasPrefix(line[f.Key:], `"level"`) &&
			logline.FormatOf([]byte(line)) == logline.JSON && logline.LevelOfName(f.Value) != logline.NoLevel
		hasLevel = hasLevel || isNestedLevel || slices.Contains(levelFields, name)
		return true
	})
	for _, name := range logline.MessageNames {
		switch {
		case outermost[name] == "":
			continue
		case name == "short_message", name == "textPayload",
			!hasLevel && slices.Contains([]string{"log", "message", "MESSAGE", "_entry", "_msg"}, name):
			return name, outermost[name]
		}
		break
	}
	return "", ""
}

// valuesInLayers returns the values that a line has under a name which is no part of a request.
func (l *Line) valuesInLayers(name *searchexpr.Name) (values []found) {
	layers := layersOf(l.Text)
	inLayer := func(i int) (values []found) {
		inText := i > 0 || logline.FormatOf([]byte(l.Text)) == logline.Text
		new(logline.Reader).OwnValues([]byte(layers[i].text), name.Key, func(f *logline.Field) bool {
			values = append(values, found{text: string(f.Value), object: f.Object, inText: inText, isPlain: !f.InArray})
			return true
		})
		return values
	}

	// from returns the values of the first layer from i on that has the name, and the number of that layer.
	var from func(i int) ([]found, int)
	from = func(i int) ([]found, int) {
		switch {
		case i >= len(layers):
			return nil, i
		case layers[i].message == name.Key:
			inner, _ := from(i + 1)
			own := inLayer(i)
			for k := range own {
				own[k].wraps = inner != nil
			}
			return append(inner, own...), i
		case inLayer(i) == nil:
			return from(i + 1)
		}
		return inLayer(i), i
	}

	values, first := from(0)
	hidden, _ := from(first + 1)
	switch {
	case !strings.HasSuffix(name.Label, "_extracted") || hidden == nil:
		return values
	case !name.IsHiddenIn(l.entry.Stream) && l.metadata(name.Key) == "":
		return hidden
	case layers[first].message == name.Key:
		return values
	}
	return append(values, hidden...)
}

// wrap puts a line into one of the wrappers. Some have fields with the names of the random lines.
func wrap(line string, kind int) string {
	quoted, _ := json.Marshal(line) // A string cannot fail.
	switch text := string(quoted); kind % 6 {
	case 0:
		return `{"log":` + strings.TrimSuffix(text, `"`) + `\n","stream":"stdout"}`
	case 1:
		return `{"env":"prod","message":` + text + `,"user":"ok"}`
	case 2:
		return `{"short_message":` + text + `,"level":6}`
	case 3:
		return `{"level":"info","message":` + text + `}`
	case 4:
		return `n=7 _msg=` + text
	}
	return wrap(wrap(line, 0), 1)
}
