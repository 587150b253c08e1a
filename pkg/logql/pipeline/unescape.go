package pipeline

import "logstore/pkg/format/logline"

// unescape returns the value of a quoted string, as logline.AppendUnquoted does. It shares memory with the arena.
func (s *lineState) unescape(quoted []byte) (value string, valid bool) {
	start := len(s.arena)
	s.arena, valid = logline.AppendUnquoted(s.arena, quoted)
	return s.cleanText(s.arena[start:len(s.arena):len(s.arena)]), valid
}
