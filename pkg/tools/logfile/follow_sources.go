package logfile

import "maps"

// endOf returns the offset up to which the lines of a source have been taken.
func (p *Position) endOf(source string) int64 {
	switch {
	case source == stdout:
		return max(p.End, p.StdoutEnd)
	case source == stderr:
		return max(p.End, p.StderrEnd)
	case p.SourceEnds != nil:
		return max(p.End, (*p.SourceEnds)[source])
	}
	return p.End
}

// advanceSources notes how far the source of an entry is ahead of End, and forgets the sources that no longer are.
func (p *Position) advanceSources(e *Entry) {
	switch {
	case e.source == stdout:
		p.StdoutEnd = e.streamEnd
	case e.source == stderr:
		p.StderrEnd = e.streamEnd
	case e.streamEnd > p.End || p.SourceEnds != nil:
		ends := map[string]int64{}
		if p.SourceEnds != nil {
			maps.Copy(ends, *p.SourceEnds)
		}
		ends[e.source] = max(ends[e.source], e.streamEnd)
		maps.DeleteFunc(ends, func(_ string, end int64) bool { return end <= p.End })
		p.SourceEnds = &ends
		if len(ends) == 0 {
			p.SourceEnds = nil
		}
	}

	for _, end := range []*int64{&p.StdoutEnd, &p.StderrEnd} {
		if *end <= p.End {
			*end = 0
		}
	}
}
