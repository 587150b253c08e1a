package logline

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// BenchmarkLogfmt reads a line as ingest does.
func BenchmarkLogfmt(b *testing.B) {
	line := []byte(`ts=2026-01-15T00:00:01.123Z caller=flush.go:112 level=warn msg="cannot store chunk, retrying" n=2`)
	for b.Loop() {
		DefaultDetector.OfLine(line)
		IsIrregular(line, FormatOf(line))
	}
}

func offered(line string) string {
	var all []string
	for _, o := range new(Reader).Offers([]byte(line), 100) {
		all = append(all, o.Name+"="+o.Value)
	}
	return strings.Join(all, " / ")
}

// TestPairsAfterAnyWord requires the same fields of a line in logfmt, and of the text that a word before it makes.
func TestPairsAfterAnyWord(t *testing.T) {
	for name, c := range map[string]struct{ line, want string }{
		"blanks":           {`a=1 b="x, y=2"`, `a=1 / b=x, y=2`},
		"commas":           {`a=1, b=2, c=3.`, `a=1 / b=2 / c=3`},
		"commas alone":     {`a=1,b="x y",c=3`, `a=1 / b=x y / c=3`},
		"late commas":      {`a=1 b=2,c=3`, `a=1 / b=2 / c=3`},
		"leading commas":   {`a=1 ,b=2 ,c=3`, `a=1 / b=2 / c=3`},
		"semicolons":       {`a=1;b=2; c=3;`, `a=1 / b=2 / c=3`},
		"bars":             {`a=1|b=2 | c=3`, `a=1 / b=2 / c=3`},
		"a list":           {`a=1,2 b=x,y`, `a=1,2 / b=x,y`},
		"single quotes":    {`a='can't set b=1' b=2`, `a=can't set b=1 / b=2`},
		"an open quote":    {`a='x b='y'`, `a='x / b=y`},
		"colors":           {"a=\x1b[1m1\x1b[0m \x1b[3mb\x1b[0m\x1b[2m=\x1b[0m\"x y\"", `a=1 / b=x y`},
		"other scripts":    {`город=Омск улица=Мира 城市=北京`, `город=Омск / улица=Мира / 城市=北京`},
		"marks in the key": {`@t=1 k8s.io/name=x`, `_t=1 / k8s_io_name=x`},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.want, offered(c.line))
			require.Equal(t, c.want, offered("INFO "+c.line))
		})
	}
}

func TestOffers(t *testing.T) {
	for name, c := range map[string]struct{ line, want string }{
		"a printed object":    {`found Train(id=7, speed=180), Train(id=8)`, `id=7 / speed=180`},
		"a quoted sentence":   {`E "no login for user=root port=22" user=ann`, `user=ann / port=22`},
		"a colon comes first": {`dial db:5432 db=main n=1`, `n=1`},
		"a request":           {`"GET /a?b HTTP/1.1" 200 7 duration=0.5`, `duration=0.500s`},
		"values of logfmt":    {`a=x. b=text/html;q=1 c=cn=a,ou=b`, `a=x. / b=text/html;q=1 / c=cn=a,ou=b`},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, offered(c.line)) })
	}
}

func TestLevelsOfPairs(t *testing.T) {
	for _, line := range []string{
		`msg="cannot set level=debug for pool" level=error`,
		`pool 3: msg='cannot set level=debug' level=error`,
		`pool 3: "cannot set level=debug" level=error`,
		`msg=info,level=error,pool=3`,
		"no info \x1b[36mlevel\x1b[0m=\x1b[31merror\x1b[0m",
	} {
		require.Equal(t, Error, DefaultDetector.OfLine([]byte(line)), line)
	}
}

// FuzzOffers requires that a lookup finds each offer, and compares the shortcuts of ingest with a whole scan.
func FuzzOffers(f *testing.F) {
	for _, line := range []string{`a=1 b='c', "d e=f" g:h {"ä":{"i":1}}`, "x \x1b[1mlevel\x1b[0m=warn", `a="b,c" d=e`} {
		f.Add([]byte(line))
	}
	f.Add([]byte("a=1 好：b=（2），c：3。 d=あ、"))
	f.Fuzz(func(t *testing.T, line []byte) {
		format := FormatOf(line)
		if format == JSON {
			return
		}
		for _, o := range new(Reader).Offers(line, 100) {
			require.Contains(t, valuesOf(string(line), o.Name), o.Value)
		}

		s := scanPairs(line, format)
		for s.nextAssignment() {
			if hasField(DefaultDetector, line[s.key:s.keyEnd]) {
				require.True(t, DefaultDetector.mayHavePair(line))
			}
		}
		hasMarks := strings.Contains(string(line), "\x1b") || format == Text && lastWide(line) >= 0
		require.Equal(t, s.irregular || hasMarks, IsIrregular(line, format))
	})
}
