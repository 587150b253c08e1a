package searchexpr

import (
	"regexp"
	"strings"
)

// Pipes may follow a log query of LogQL, and stages may follow terms. This file only finds where that LogQL ends.
// Package syntax parses it.

const logQLComment = `(?:#|//).*|/\*(?s:.*?)(?:\*/|$)`

var (
	// logQLStart matches the beginning of a log query, up to the value of its first matcher.
	logQLStart = regexp.MustCompile(`^` + logQLGap + `(?:\(\s*){0,4}\{\s*\w+\s*[=!][~=]?\s*["` + "`]")
	logQLSpace = regexp.MustCompile(`^(?:\s|` + logQLComment + `)*`)
	// logQLToken matches a string, which may lack its end, a word or one other character.
	logQLToken = regexp.MustCompile(`(?s)^(?:"(?:[^"\\]|\\.)*"?|` + "`[^`]*`?" + `|\w+|.)`)
	stageStart = regexp.MustCompile(`^\s*(\||![=~>])`)
	// firstPipe matches a bar and a word that no operator follows. In LogQL that is a stage other than a label filter.
	firstPipe = regexp.MustCompile(`^\s*\|\s*(\w+)(?:\s*(?:$|[|()])|\s+(?:[^\s=!<>#]|![\pL_@("]))`)
)

// BeginsWithStage reports whether the text after a selector begins with a stage of LogQL or with a pipe.
func BeginsWithStage(text string) bool { return stageStart.MatchString(text) }

// IsPipe reports whether a word is the name of a pipe.
func IsPipe(word string) bool { return pipeForms[strings.ToLower(word)] != "" }

// BeginsWithPipe reports whether the text after a log query is meant as the pipes of a search, and not as LogQL.
func BeginsWithPipe(text string) bool {
	m := firstPipe.FindStringSubmatch(text)
	if m == nil {
		return false
	}
	name := strings.ToLower(m[1])
	switch name {
	case "json", "logfmt", "unpack", "pattern", "regexp", "regex", "keep", "drop", "distinct", "line_format",
		"label_format", "unwrap":
		return false
	}
	// A name that is only like a pipe may be a label without its comparison, as status is.
	return foreignPipes[name] != "" || IsPipe(name) || name == "stat"
}

// CutLogQL returns the selector or the log query that a text begins with, if any, and the rest. A log query ends at the
// first pipe, at a term after a filter, or at a parenthesis that it has not opened. The comments after it are in
// neither result.
func CutLogQL(text string) (logQL, rest string) {
	selector := LeadingSelector.FindString(text)
	after := text[len(selector):]
	termsFollow := selector != "" && !BeginsWithStage(after[len(logQLSpace.FindString(after)):])
	if termsFollow || (selector == "" && !logQLStart.MatchString(text)) {
		return selector, after
	}
	if logQL, rest = cutStages(text); selector == "" && (rest == "" || BeginsWithTerm(rest)) {
		return "", text // Without pipes, this is a search for text that only looks like LogQL.
	}
	return logQL, rest
}

// cutStages returns the LogQL that a text begins with, and the rest, as CutLogQL describes them.
func cutStages(text string) (logQL, rest string) {
	for end, open, filterEnd := 0, 0, -1; ; {
		rest = text[end+len(logQLSpace.FindString(text[end:])):]
		next := logQLToken.FindString(rest)
		from := len(text) - len(rest)
		termFollows := end == filterEnd && from > end && BeginsWithTerm(rest) &&
			!detachedUnit.MatchString(text[end-1:])
		switch {
		case next == "", open == 0 && (next == ")" || termFollows || BeginsWithPipe(rest)):
			return text[:end], rest
		case (next == "|" || next == "!") && from >= filterEnd:
			filterEnd = from + len(wholeFilter.FindString(rest))
		case next == "(":
			open++
		case next == ")":
			open--
		}
		end = from + len(next)
	}
}
