package schema

import "bytes"

// SeriesRowParser parses the series and label rows of a table in the order of their keys. Most label rows have the same
// hash as the row before them, so it parses only their ranges. Results and errors are those of PeriodConfig.ParseRow.
type SeriesRowParser struct {
	period *PeriodConfig
	row    ParsedRow
	// hash is the hash of the last row with its zero byte, or nil if that was no valid label row.
	hash []byte
}

// The range of a label row is the hash of the value, a zero byte, the series ID, and labelRangeEnd.
const (
	labelRangeEnd = "\x00\x00" + string(rune(KindLabel)) + "\x00"
	labelRangeLen = 2*seriesIDLen + 1 + len(labelRangeEnd)
)

// NewSeriesRowParser returns a parser. The rows passed to it must stay unchanged while it is in use.
func (p *PeriodConfig) NewSeriesRowParser() *SeriesRowParser { return &SeriesRowParser{period: p} }

// Parse parses a row. The result is valid until the next call.
func (p *SeriesRowParser) Parse(key, value []byte) (_ *ParsedRow, err error) {
	if rng, sameHash := bytes.CutPrefix(key, p.hash); p.hash != nil && sameHash && isLabelRange(rng) {
		p.row.Series, p.row.Value = SeriesID(rng[seriesIDLen+1:]), value
		return &p.row, nil
	}
	p.hash = nil
	if p.row, err = p.period.ParseRow(key, value); err != nil {
		return nil, err
	}
	if p.row.Kind == KindLabel {
		p.hash = key[:bytes.IndexByte(key, 0)+1]
	}
	return &p.row, nil
}

func isLabelRange(rng []byte) bool {
	const idEnd = labelRangeLen - len(labelRangeEnd)
	if len(rng) != labelRangeLen || string(rng[idEnd:]) != labelRangeEnd {
		return false
	}
	return rng[seriesIDLen] == 0 && bytes.Count(rng[:idEnd], []byte{0}) == 1
}
