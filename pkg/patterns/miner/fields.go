package miner

import (
	"slices"
	"strings"
)

func isSpace(c byte) bool { return classes[c] == space }

// messageField returns the offsets of the message of a line in JSON or logfmt: the beginning of its key, and the
// beginning and end of its value. All are 0 if there is none.
func messageField(line string, keys []string) (key, value, end int) {
	if strings.HasPrefix(line, "{") {
		return jsonMessage(line, keys)
	}
	for at := 0; at < len(line); {
		for at < len(line) && isSpace(line[at]) {
			at++
		}
		key = at
		for at < len(line) && line[at] != '=' && line[at] != '"' && !isSpace(line[at]) {
			at++
		}
		if at == key || at == len(line) || line[at] != '=' {
			return 0, 0, 0 // a sentence, even if there is an = in it
		}
		name := line[key:at]
		at++
		value = at
		if at < len(line) && line[at] == '"' {
			at = endOfString(line, at)
		} else {
			for at < len(line) && !isSpace(line[at]) {
				at++
			}
		}
		if slices.Contains(keys, name) && at > value {
			return key, value, at
		}
	}
	return 0, 0, 0
}

// jsonMessage finds the message among the keys of the outer object.
func jsonMessage(line string, keys []string) (key, value, end int) {
	depth := 0
	for at := 0; at < len(line); {
		if line[at] != '"' {
			switch line[at] {
			case '{', '[':
				depth++
			case '}', ']':
				depth--
			}
			at++
			continue
		}
		key, at = at, endOfString(line, at)
		colon := at
		for colon < len(line) && isSpace(line[colon]) {
			colon++
		}
		if depth != 1 || colon == len(line) || line[colon] != ':' {
			continue
		}
		for value = colon + 1; value < len(line) && isSpace(line[value]); value++ {
		}
		if value == len(line) || line[value] != '"' {
			at = value
			continue
		}
		end = endOfString(line, value)
		if slices.Contains(keys, strings.Trim(line[key:at], `"`)) {
			return key, value, end
		}
		at = end
	}
	return 0, 0, 0
}

// endOfString returns the offset behind a string in double quotes that begins at start, or the end of the line.
func endOfString(line string, start int) int {
	for at := start + 1; at < len(line); at++ {
		switch line[at] {
		case '\\':
			at++
		case '"':
			return at + 1
		}
	}
	return len(line)
}
