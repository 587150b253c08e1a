package patterns

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
)

// maxTrials is the number of examples on which the stage of a wildcard is tried.
const maxTrials = 32

// Wildcard says how a wildcard in the message of a pattern becomes a field.
type Wildcard struct {
	// Name hides no other field of the pattern's lines.
	Name string `json:"name"`
	// Stage extracts the field from the pattern's lines.
	Stage string `json:"stage"`
	// Number is set if the values measure something.
	Number bool `json:"number,omitempty"`
}

var (
	quantity = regexp.MustCompile(`^-?\d+(\.\d+)?( ?([nuµm]?s|[mh]|([kKMGT]i?)?B))?$`)
	// code matches the names of numbers that measure nothing.
	code = regexp.MustCompile(`(^|_)(id|e?[gpu]id|status|code|port|version|level|line|user)(_|$)`)
	word = regexp.MustCompile(`[a-z][a-z0-9_]*`)
	// unitAfter matches the unit that follows a number, but not a rate such as MB/s.
	unitAfter = regexp.MustCompile(`^ ?((?:[num]|milli|micro|nano)?s(?:ecs?|econds)?|min(?:ute)?s?|h(?:ours)?|days|` +
		`[kKMGT]i?[bB]|B|bytes|percent)(?:[^\pL\w/=]|$)`)
	spellOut = strings.NewReplacer("µ", "u", "μ", "u", "%", "percent")

	// particles say nothing about a value, and some are keywords of a search.
	particles = strings.Fields("a after an and as at by for from if in is not of on or the to was with")
	// reserved are the names that a search or LogQL gives a meaning, whatever fields the lines have.
	reserved = strings.Fields("bytes client count duration ip level method path referrer route service severity " +
		"status user_agent")
)

// wildcardsOf describes the wildcards in the message of a pattern. labelNames has the labels of the request's lines.
func wildcardsOf(p *Pattern, m *miner.Miner, labelNames map[string]bool) []Wildcard {
	if p.Filter != "" {
		return nil
	}
	f := fields{pattern: p, labelNames: labelNames}
	for i := 0; i < len(p.examples); i += 1 + len(p.examples)/maxTrials {
		f.lines = append(f.lines, p.examples[i])
	}
	message, isRequest := strings.CutSuffix(p.Message, " "+p.Path)
	out := f.within(message, `\S+`, func(line string) string {
		at := m.Locate(line)
		return strings.TrimSpace(line[at.From:at.To])
	})
	if isRequest {
		f.inPath = true
		out = append(out, f.within(p.Path, `[^\s"]+`, func(line string) string {
			_, at, _ := findRequest(line, m)
			path := line[at:]
			return path[:strings.IndexAny(path+" ", " \t\r\n\"")]
		})...)
	}
	return out
}

// fields makes fields of the wildcards of one pattern, and tries them on some of its lines.
type fields struct {
	pattern    *Pattern
	lines      []string
	labelNames map[string]bool
	// inPath is set for the path of a request, whose numbers are IDs.
	inPath bool
}

// within describes the wildcards of a part of the pattern. textOf finds that part in a line, and token is the regular
// expression for a value without spaces.
//
// The parser pattern is the easiest to read, but it knows no header: it ends a wildcard at the first occurrence of the
// next literal. Where that gives other values than the part itself has, a regular expression takes its place.
func (f *fields) within(part, token string, textOf func(line string) string) (out []Wildcard) {
	literals := strings.Split(part, miner.Wildcard)
	if len(literals) == 1 {
		return nil
	}
	whole := strings.Split(f.pattern.narrowest(), miner.Wildcard)
	first := align(literals, whole)
	var lines []string
	values := make([][]string, len(literals)-1)
	for _, line := range f.lines {
		if found := between(literals, textOf(line)); found != nil {
			lines = append(lines, line)
			for i, value := range found {
				values[i] = append(values[i], value)
			}
		}
	}

	// A wildcard may include the space before its value, or the bracket that closes <ann@example.com>.
	for i, some := range values {
		before := cutShared(some, " ", strings.CutPrefix)
		after := ""
		if strings.HasSuffix(literals[i], "<") {
			after = cutShared(some, ">", strings.CutSuffix)
		}
		literals[i] += before
		literals[i+1] = after + literals[i+1]
		if first >= 0 {
			whole[first+i] += before
			whole[first+i+1] = after + whole[first+i+1]
		}
	}

	for i, some := range values {
		want := make([]string, len(some))
		for n, value := range some {
			want[n] = strings.TrimLeft(value, " ")
		}
		w := Wildcard{Number: areQuantities(want)}
		w.Name = f.name(literals[i], literals[i+1], w.Number)
		w.Number = w.Number && !f.inPath && !code.MatchString(w.Name)
		misses := len(lines) + 1
		if at := first + i; first >= 0 {
			w.Stage = patternStage(whole, at, w.Name)
			misses = countMisses(lines, want, func(line string) string { return captured(whole, at, line) })
		}
		if misses > 0 {
			expr := expressionFor(literals, values, token, i, w.Name)
			if re, err := regexp.Compile(expr); err == nil && countMisses(lines, want, firstGroup(re)) < misses {
				w.Stage = regexpStage(expr)
			}
		}
		out = append(out, w)
	}
	return out
}

// cutShared cuts a text from the values and returns it, if all of them have it.
func cutShared(values []string, text string, cut func(value, text string) (string, bool)) string {
	lacks := func(value string) bool {
		_, found := cut(value, text)
		return !found
	}
	if len(values) == 0 || slices.ContainsFunc(values, lacks) {
		return ""
	}
	for i := range values {
		values[i], _ = cut(values[i], text)
	}
	return text
}

// align returns the index in whole at which the literals of a part fit best, or -1. A part has no escapes of JSON.
func align(part, whole []string) int {
	best, most := -1, 0
	for first := 0; first+len(part) <= len(whole); first++ {
		fit := 0
		for i, literal := range part {
			if strings.Contains(strings.ReplaceAll(whole[first+i], `\`, ""), strings.ReplaceAll(literal, `\`, "")) {
				fit += len(literal)
			}
		}
		if fit >= most {
			best = first
			most = fit
		}
	}
	return best
}

// between returns the values between some literals in a text that begins and ends with them, or nil.
func between(literals []string, text string) (values []string) {
	last := len(literals) - 1
	text, begins := strings.CutPrefix(text, literals[0])
	text, ends := strings.CutSuffix(text, literals[last])
	if !begins || !ends {
		return nil
	}
	for _, literal := range literals[1:last] {
		value, rest, found := strings.Cut(text, literal)
		if !found {
			return nil
		}
		values = append(values, value)
		text = rest
	}
	return append(values, text)
}

// captured returns what the parser pattern finds in a line for the wildcard behind the literal at an index.
func captured(literals []string, index int, line string) (value string) {
	rest := strings.TrimPrefix(line, literals[0])
	for _, literal := range literals[1 : index+2] {
		if literal == "" {
			return rest
		}
		value, rest, _ = strings.Cut(rest, literal)
	}
	return value
}

// patternStage names the wildcard behind the literal at an index. The parser needs no literal after the next one.
func patternStage(literals []string, index int, name string) string {
	text := strings.Join(literals[:index+1], miner.Wildcard) + "<" + name + ">" + literals[index+1]
	if index+2 < len(literals) {
		text += miner.Wildcard
	}
	return "| pattern " + strconv.Quote(text)
}

// expressionFor returns a regular expression for some literals and their values. It names the value at an index.
func expressionFor(literals []string, values [][]string, token string, index int, name string) string {
	expr := regexp.QuoteMeta(literals[0])
	for i, some := range values {
		if slices.ContainsFunc(some, func(v string) bool { return strings.HasPrefix(v, " ") }) {
			expr += " *"
		}
		value := token
		if slices.ContainsFunc(some, func(v string) bool { return len(strings.Fields(v)) > 1 }) {
			value = ".+"
			if i+1 < len(values) {
				value += "?"
			}
		}
		if i == index {
			value = "(?P<" + name + ">" + value + ")"
		}
		expr += value + regexp.QuoteMeta(literals[i+1])
	}
	return expr
}

func firstGroup(re *regexp.Regexp) func(line string) string {
	return func(line string) string { return append(re.FindStringSubmatch(line), "", "")[1] }
}

func countMisses(lines, want []string, extract func(line string) string) (n int) {
	for i, line := range lines {
		if extract(line) != want[i] {
			n++
		}
	}
	return n
}

// areQuantities allows for a few placeholders, such as "-".
func areQuantities(values []string) bool {
	n := 0
	for _, value := range values {
		if quantity.MatchString(value) {
			n++
		}
	}
	return 5*n > 4*len(values)
}

// name proposes a name from the words before and after a wildcard.
func (f *fields) name(before, after string, number bool) string {
	left := word.FindAllString(strings.ToLower(before), -1)
	right := word.FindString(strings.ToLower(after))
	follows := right != "" && strings.HasPrefix(strings.ToLower(after), " "+right) && !slices.Contains(particles, right)
	name := "value"
	switch last := len(left) - 1; {
	case last >= 0 && !slices.Contains(particles, left[last]):
		name = left[last]
	case follows && (number || last < 0):
		name = right // A number is followed by what it counts, as in "after 3 tries".
	case last > 0:
		name = left[last-1] + "_" + left[last]
	case last == 0:
		name = left[0] + "_value"
	}
	// A search takes the unit of a bare number from the end of its field's name.
	unit := ""
	if m := unitAfter.FindStringSubmatch(spellOut.Replace(after)); number && m != nil {
		unit = "_" + m[1]
		if name == right {
			name = "value"
		}
	}
	free := name + unit
	for n := 2; f.isTaken(free); n++ {
		free = name + "_" + strconv.Itoa(n) + unit
	}
	return free
}

// isTaken reports whether a name may be that of a field. It errs on the side of yes.
func (f *fields) isTaken(name string) bool {
	isKey := func(line string) bool {
		for _, rest := range strings.Split(line, name)[1:] {
			rest = strings.TrimLeft(rest, `\`)
			if strings.HasPrefix(rest, "=") || strings.HasPrefix(rest, `":`) ||
				strings.HasPrefix(rest, ":") && !strings.HasPrefix(rest, ": ") {
				return true
			}
		}
		return false
	}
	return f.labelNames[name] || slices.Contains(reserved, name) || isKey(f.pattern.Text) ||
		slices.ContainsFunc(f.lines, isKey)
}
