package ruletool

import (
	"strings"

	"logstore/pkg/ruler/rules"
)

// yamlLine is a line of a group, with the first line of its rule or setting. That tells equal lines apart.
type yamlLine struct{ heading, text string }

// changedLines returns Change.Lines. It takes linear time, and so lists more lines than it must if rules are reordered.
func changedLines(from, to *rules.Group) (lines []string, _ error) {
	var versions [2][]yamlLine
	surplus := map[yamlLine]int{} // How much more often a line is left in the new version than in the old one.
	for i, g := range []*rules.Group{from, to} {
		if g == nil {
			continue
		}
		text, err := rules.Marshal(g)
		if err != nil {
			return nil, err
		}
		var line yamlLine
		for line.text = range strings.SplitSeq(strings.TrimSuffix(string(text), "\n"), "\n") {
			if strings.HasPrefix(line.text, "    - ") || line.text != "" && line.text[0] != ' ' {
				line.heading = line.text
			}
			versions[i] = append(versions[i], line)
			surplus[line] += 2*i - 1
		}
	}
	var heading string
	list := func(sign string, line yamlLine) {
		if line.heading != heading && line.heading != line.text {
			lines = append(lines, " "+line.heading)
		}
		lines, heading = append(lines, sign+line.text), line.heading
	}
	for before, after := versions[0], versions[1]; len(before)+len(after) > 0; {
		switch {
		case len(before) > 0 && len(after) > 0 && before[0] == after[0]:
			before, after = before[1:], after[1:]
		case len(before) == 0 || len(after) > 0 && surplus[before[0]] >= 0 && surplus[after[0]] > 0:
			list("+", after[0])
			surplus[after[0]]--
			after = after[1:]
		default:
			list("-", before[0])
			surplus[before[0]]++
			before = before[1:]
		}
	}
	return lines, nil
}
