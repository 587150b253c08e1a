package logline

// Header is what a logger wrote before the message of a line. The fields point into the line, and are nil if the line
// lacks them.
type Header struct {
	// Time is the text of the first timestamp. Stamp.Scan reads it.
	Time []byte
	Host []byte
	// Process is the name of the program, and PID its process ID.
	Process []byte
	PID     []byte
	Thread  []byte
	Logger  []byte
	// CallSite is the place in the program that wrote the line, such as queue.go:114.
	CallSite []byte
	// Message is the rest of the line. It is the whole line if the line has no header.
	Message []byte
	// Shown is the message for a reader. A second time begins it, as in "00:07:13 elapsed", unless that time begins the
	// header of a wrapped line: it then repeats the first time, or the line's level follows it.
	Shown []byte
	// Level is the level that the program wrote.
	Level Level
	// Priority is the level in syslog's <PRI>. It is often that of the transport, not of the single line.
	Priority Level
}

// Parse splits a line into its header and its message.
func Parse(line []byte) Header {
	p := parser{line: line[:min(len(line), maxHeader)]}
	p.run()
	timeBeginsMessage := p.timeBeginsMessage()
	if level, _, ok := commonLevel(line); ok {
		p.level = level
	}
	start := skipBlanks(line, p.end)
	if start == len(line) { // A line is not all header: its last field is the message.
		start = skipBlanks(line, p.previousEnd)
	}
	if p.end == 0 {
		start = 0
	}
	shown := start
	if timeBeginsMessage {
		shown = skipBlanks(line, p.laterTime)
	}
	return Header{
		Time:     p.time.in(line),
		Host:     p.host.in(line),
		Process:  p.process.in(line),
		PID:      p.pid.in(line),
		Thread:   p.thread.in(line),
		Logger:   p.logger.in(line),
		CallSite: p.callSite.in(line),
		Message:  line[start:],
		Shown:    line[shown:],
		Level:    p.level,
		Priority: p.priority,
	}
}

// ParseLevel returns the fields Level and Priority of Parse, and stops at the level. If there is no level and the
// message is a JSON object, only blanks lie between the index message and that object.
func ParseLevel(line []byte) (level, priority Level, message int) {
	level, priority, message, _ = parseLevel(line)
	return level, priority, message
}

// parseLevel also returns parser.timeEnd, or message where the fast path has read the header.
func parseLevel(line []byte) (level, priority Level, message, timeEnd int) {
	if level, message, ok := commonLevel(line); ok {
		return level, NoLevel, message, message
	}
	p := parser{line: line[:min(len(line), maxHeader)], levelOnly: true}
	p.run()
	return p.level, p.priority, p.end, p.timeEnd
}

// span is a range of the bytes of a line. Headers are short, so that 16 bits are enough.
type span struct {
	from uint16
	to   uint16
}

func spanOf(from, to int) span { return span{uint16(from), uint16(to)} }

func (s span) empty() bool { return s.from == s.to }

func (s span) in(line []byte) []byte {
	if s.empty() {
		return nil
	}
	return line[s.from:s.to:s.to]
}

// fill sets a span that is still empty. The first field of each kind counts.
func (s *span) fill(value span) {
	if s.empty() {
		*s = value
	}
}
