package patterns

// Train counts a line with weight 1.
func (m *Miner) Train(ts int64, line []byte, level string) {
	m.train(Line{Timestamp: ts, Text: line, Level: level}, true)
}

// Patterns returns the merged patterns without their messages.
func (m *Miner) Patterns() []Pattern {
	found := m.patterns()
	for i := range found {
		found[i].Message = ""
	}
	return Merge(found)
}
