package blockplan

import (
	"fmt"
	"strings"
)

func (s *Step) String() string {
	if s.Reason == NoReason {
		return fmt.Sprintf("%d %s", s.Number, s.Access)
	}
	return fmt.Sprintf("%d %s (%s)", s.Number, s.Access, s.Reason)
}

// String prints a plan, such as "0 stats, 2 lines (masked), 1 ruled out".
func (p *Plan) String() string {
	if p.Index == nil && p.Opened == nil {
		return "open"
	}
	var parts []string
	for i := range p.Steps {
		parts = append(parts, p.Steps[i].String())
	}
	if p.RuledOut > 0 {
		parts = append(parts, fmt.Sprintf("%d ruled out", p.RuledOut))
	}
	if p.Hidden > 0 {
		parts = append(parts, fmt.Sprintf("%d hidden", p.Hidden))
	}
	return strings.Join(parts, ", ")
}
