package logfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/format/logline"
)

const runtimeStamp = "2025-03-14T08:15:01.123456789Z "

func TestSourcesBehindPrefixesAreJoinedSeparately(t *testing.T) {
	for _, form := range []string{
		"%s-1  | ", "%s    | ", "%s_1 | " + runtimeStamp, "\x1b[36m%s-1  |\x1b[0m ", "\x1b[36m%s-1  | \x1b[0m",
		"[pod/%s/app] ", "[pod/%s/app] " + runtimeStamp,
	} {
		shop, db := fmt.Sprintf(form, "shop"), fmt.Sprintf(form, "db")
		for name, crash := range crashReports {
			file, want := shop+infoLine+"\n", []string{shop + infoLine, shop + crash}
			for line := range strings.Lines(crash + "\n") {
				file += shop + line + db + "    ready\n"
				want = append(want, db+"    ready")
			}
			const exited = "shop-1 exited with code 1"
			assert.Equal(t, append(want, exited), textsOf(t, file+exited, Options{}), "%q, %s", form, name)
			assert.True(t, logline.DefaultDetector.OfLine([]byte(shop+crash)).IsError(), "%q, %s", form, name)
		}
	}
}

func TestAHeaderThatLooksLikeAPrefixKeepsItsLines(t *testing.T) {
	for _, header := range []string{runtimeStamp, "main | " + runtimeStamp} {
		info := header + "INFO up"
		checkIn(t, "plain", info, info, info, info, info, header+"ERROR failed\nsee\n\nabove\n"+javaTrace, info)
	}
}

func TestWithoutAClockLaterLinesStayEntries(t *testing.T) {
	for _, texts := range [][]string{
		{warningLine, pythonTrace, "2025-03-14 08:15:04 INFO up"},
		{pythonTrace, "the migration has failed", "starting anyway"},
		{"Error: no stock", "order 7 paid", "cannot pay" + nodeFrames},
	} {
		file, want := fileOf(asCompose, "", texts)
		for i := range want {
			want[i] = "shop-1  | " + want[i]
		}
		assert.Equal(t, want, textsOf(t, file, Options{}))
	}
}

func TestATableInAMessageHasNoPrefixes(t *testing.T) {
	const table = "\nname  | id\nalice | 1\nbob   | 2\ncarol | 3"
	checkIn(t, "plain", infoLine+table, infoLine)
	const info = runtimeStamp + "INFO up"
	checkIn(t, "plain", info, info, info, info+table, info)
}
