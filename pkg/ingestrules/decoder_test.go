package ingestrules

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// escapeBytes returns an encoder that writes control characters, and the bytes of a list, in a format.
func escapeBytes(format, list string) func(string) string {
	return func(text string) string {
		var out []byte
		for _, c := range []byte(text) {
			if c < ' ' || strings.IndexByte(list, c) >= 0 {
				out = fmt.Appendf(out, format, c)
			} else {
				out = append(out, c)
			}
		}
		return string(out)
	}
}

func inJSON(text string) string {
	out, _ := json.Marshal(map[string]string{"log": text}) // Strings always have an encoding.
	return string(out)
}

var encoders = map[string]func(string) string{
	"none":    func(text string) string { return text },
	"json":    inJSON,
	"php":     func(text string) string { return strings.ReplaceAll(inJSON(text), "/", `\/`) },
	"dotnet":  escapeBytes(`\u%04X`, `"\'+@<>&`),
	"logfmt":  func(text string) string { return "msg=" + strconv.QuoteToASCII(text) },
	"nginx":   escapeBytes(`\x%02X`, `"\ü`),
	"octal":   escapeBytes(`\%03o`, `"\ü`),
	"rsyslog": escapeBytes("#%03o", ""),
	"form":    url.QueryEscape,
	"path":    url.PathEscape,
	"html":    html.EscapeString,
}

// To mask an encoded text is the same as to encode the masked text, for any three encoders in a row.
func TestMasksCommuteWithEncoders(t *testing.T) {
	const text = "paid\n«4111 1111 1111 1111»\t«jürgen+x@example.org»,\x1b[1m«378282246310005»\x1b[0m," +
		`Bearer «a/b+c==»&Bearer '«abc»',invalid bearer token here,<«o'brien@example.org»>,` +
		`{"auth":"Bearer «abc»","at":"1700000000000000","card": NUMBER ,"all":[1,NUMBER]}`
	secret := strings.NewReplacer("«", "", "»", "", "NUMBER", "4111111111111111").Replace(text)
	masked := strings.ReplaceAll(marked.ReplaceAllString(text, "MASKED"), "NUMBER", `"MASKED"`)

	mask := maskerOf(t, "", "card", "email", "bearer")
	for a, inner := range encoders {
		for b, middle := range encoders {
			for c, outer := range encoders {
				want := strings.ReplaceAll(outer(middle(inner(masked))), "MASKED", Masked)
				require.Equal(t, want, mask(outer(middle(inner(secret)))), "%s in %s in %s", a, b, c)
			}
		}
	}
}

func TestDoubtfulEscapes(t *testing.T) {
	requireMasks(t, maskerOf(t, "", "card", "email", "bearer"),
		"LIKE '%«4111111111111111»%' OR '%«6011111111111117»%'", "#«4111111111111111»", `C:\«3530111333300000»`,
		`«j\xfcrgen@example.org»`, "«ann&#64;example&#x2e;org»", `\u0042earer «abc»`, "«%34%31%31%31111111111111»",
		"Bearer «a%zz#9»", `x\n@app.route`, "a&b;&;&#;", `\`, `\u00`, "%2", "\x1b[", `\UFFFFFFFF`,
	)
}
