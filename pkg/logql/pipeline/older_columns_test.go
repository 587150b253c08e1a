package pipeline

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

// olderLine is a line with what release 0.16.0 has stored of it.
type olderLine struct{ text, outline, level string }

func olderBlockOf(lines ...olderLine) *olderBlock {
	var texts, levels []string
	var outlines column.Builder
	for i, line := range slices.Repeat(lines, 10) {
		texts = append(texts, line.text)
		levels = append(levels, line.level)
		outlines.Set(i, line.outline)
	}
	b := blockWithOutlines(batchOfLines(texts...), "4", outlines.Append(nil, len(texts)))
	slices.Sort(levels)
	return &olderBlock{Block: b, blockOutline: formatsOf(b), levels: slices.Compact(levels)}
}

const commonFormat = `192.0.2.7 - - [09/Jan/2027:08:15:02 +0000] `

var (
	accessLine = olderLine{commonFormat + `"GET / HTTP/1.1" 200 5 "-" "curl/8"`, "t200", "unknown"}
	plainLine  = olderLine{"2027-01-09 08:15:02 INFO order paid", "t", "info"}
	jsonLine   = olderLine{`{"level":"info","msg":"request completed","method":"card"}`, "j", "info"}
)

func TestOlderColumnsOfUsualLogsAreUsed(t *testing.T) {
	for _, lines := range [][]olderLine{
		{accessLine},
		{plainLine, {"2027-01-09 08:15:02 DEBUG hit", "t", "debug"}, {"08:15:02 WARN an error", "t", "warn"}},
		{plainLine, {"2027-01-09 08:15:02 INFO GET /cart 200", "t200", "info"}},
		{jsonLine, {`{"level":"debug","msg":"hit"}`, "j", "debug"}},
		{jsonLine, plainLine},
		{{`level=debug msg="hit"`, "l", "debug"}, {`level=info msg=paid method=card`, "l", "info"}},
		{{`{"method":"GET","uri":"/","status":200}`, "j200", "unknown"}},
	} {
		b := olderBlockOf(lines...)
		assert.False(t, outlineOf(b.Block).stale, lines)
		assert.False(t, b.raises(levelDoubts), lines)
		assert.Zero(t, statusParts(b.Block), lines)
	}
}

func TestExactLevelsTrustNoOlderColumn(t *testing.T) {
	lines := batchOfLines(plainLine.text)
	in := skipindex.Input{Buf: lines.Buf, Ts: lines.Ts, Start: lines.Start, End: lines.End}
	in.Catalogue = Catalogue(nil, lines, 0, lines.Len(), 1<<20)
	in.Metadata = func(_ int, dst []model.Pair) []model.Pair {
		return append(dst, model.Pair{Name: skipindex.OlderLineLevels, Value: plainLine.level})
	}
	in.Catalogue.Fields = append(in.Catalogue.Fields, skipindex.Field{
		FieldName: skipindex.OutlinesName("4"),
		Lines:     1,
		Values:    1,
		Column:    column.AppendConstant(nil, plainLine.outline, 1),
	})
	b := skipindex.Build(in, skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20})
	b.MetaBytes = 0 // The column then stands for the levels of the lines.

	for isExact, want := range map[bool]string{false: skipindex.OlderLineLevels, true: skipindex.LineLevels} {
		p := Pipeline{levels: &Levels{Exact: isExact}}
		assert.Equal(t, want, p.lineLevelsOf(&b))
	}
}

func TestOlderOutlinesHideNoStatus(t *testing.T) {
	for _, lines := range [][]olderLine{
		{plainLine, {"INFO -- : Completed 500 Internal Server Error in 12ms", "t", "info"}},
		{{`{"level":"info","msg":"Sent 500 in 3ms"}`, "j", "info"}},
		{accessLine, {commonFormat + `"-" 503 0`, "t", "unknown"}},
		{{`{"_entry":"GET /cart 502 3ms"}`, "j", "unknown"}},
		{jsonLine, {`{"log":"{\"method\":\"GET\",\"uri\":\"/\",\"status\":502}"}`, "j", "unknown"}},
	} {
		b := olderBlockOf(lines...)
		assert.True(t, outlineOf(b.Block).stale, lines)
		assert.NotZero(t, statusParts(b.Block)&skipindex.Filters, lines)
	}
}

func TestOlderLevelsHideNoError(t *testing.T) {
	for _, lines := range [][]olderLine{
		{plainLine, {"the debug server stopped with an error", "t", "debug"}},
		{{"NOTICE: PHP message: PHP Fatal error:  no memory", "t", "notice"}},
		{{`WARNING: [pool www] child 7 said into stderr: "ERROR no disk"`, "t", "warn"}},
		{accessLine, {strings.Replace(accessLine.text, "curl/8", "an error checker", 1), "t200", "error"}},
		{jsonLine, {`{"message":"E0109 08:15:02.000001 1 sync.go:88] no pods"}`, "j", "unknown"}},
		{{`pod=web msg="E0109 08:15:02.000001 1 sync.go:88] no pods"`, "l", "unknown"}},
		{{`{"event_id":7,"level":2,"levelText":"Fehler"}`, "j", "unknown"}},
	} {
		assert.True(t, olderBlockOf(lines...).raises(levelDoubts), lines)
	}
}
