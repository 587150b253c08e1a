package templatefunc

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTemplateNumbers checks that numbers keep the digits that they have in a line or a calculation.
func TestTemplateNumbers(t *testing.T) {
	line := `{"order":72059002787201137,"at":1735689600,"n":1000000,"f":1.5,"price":12.50,"exp":1e21,"neg":-0.000001,"zero":0,"long":123456789012345678901234567890,"nested":{"list":[2500000,"x",null]}}`
	f := func(template, want string) {
		t.Helper()
		out, err := printOnce(t, template, Entry{Line: []byte(line)})
		require.NoError(t, err, template)
		require.Equal(t, want, out, template)
	}
	const with = "{{ $l := fromJson __line__ }}"
	f(with+"{{ $l.order }} {{ $l.at }} {{ $l.n }} {{ $l.f }} {{ $l.price }} {{ $l.exp }} {{ $l.neg }} {{ $l.zero }} {{ $l.long }} {{ $l.nested }}",
		"72059002787201137 1735689600 1000000 1.5 12.50 1e21 -0.000001 0 123456789012345678901234567890 map[list:[2500000 x <nil>]]")
	f("{{ range (fromJson __line__).nested.list }}<{{ . }}>{{ end }}", "<2500000><x><<no value>>")
	f(`{{ fromJson "{} {}" }}{{ fromJson "1 2" }}{{ fromJson "1000000" }}`, "1000000")
	f(with+"{{ int $l.order }} {{ add $l.order 1 }} {{ mulf $l.n 3 }} {{ divf $l.price 2 }} {{ $l.order | toString | trunc 5 }} {{ $l.n | print }} {{ $l.missing | toString }}",
		"72059002787201137 72059002787201138 3000000 6.25 72059 1000000 ")

	// Functions do not use exponents, either.
	f(`{{ mulf 1e6 1 }} {{ addf 1000000 0.5 }} {{ subf 1e7 1 }} {{ divf 1e9 10 }} {{ maxf 1e6 1 }} {{ minf 1e8 1e6 }} {{ divf 1 1e7 }}`, "1000000 1000000.5 9999999 100000000 1000000 1000000 0.0000001")
	f(`{{ ceil 1234567.1 }} {{ floor 1e21 }} {{ round 1234567.891 2 }} {{ round 2.5 0 0.6 }} {{ float64 "25000000" }}`, "1234568 1000000000000000000000 1234567.89 2 25000000")
	f(`{{ bytes "3MiB" }} {{ duration "2000h" }} {{ duration_seconds "1us" }} {{ ceil 1e6 | toString }} {{ print (ceil 1e6) (ceil 2e6) }}`, "3145728 7200000 0.000001 1000000 1000000 2000000")

	// printf and conditions get numbers.
	f(with+`{{ printf "%.2f|%8.1f|%d|%s|%v|%6v|%.3v|%e" $l.n $l.price $l.order $l.f $l.at $l.f $l.price 1e6 }}`, "1000000.00|    12.5|72059002787201137|1.5|1735689600|   1.5|12.5|1.000000e+06")
	f(`{{ printf "%.1f|%d|%s|%05.1f|%x" (ceil 1.2) (floor 2.9) (mulf 1e6 2) (addf 1.5 1) (int 255) }}`, "2.0|2|2000000|002.5|ff")
	f(with+"{{ if gt $l.price 12.4 }}a{{ end }}{{ if lt $l.n 5 }}b{{ end }}{{ if eq $l.order 72059002787201137 }}c{{ end }}{{ if eq $l.order 72059002787201138 }}d{{ end }}{{ if ge $l.f 1.5 }}e{{ end }}{{ if le $l.f 1 }}f{{ end }}", "ace")
	f(with+"{{ if $l.zero }}a{{ end }}{{ if $l.price }}b{{ end }}{{ if not $l.zero }}c{{ end }}{{ if ne $l.price 12.5 }}d{{ end }}{{ if eq $l.missing nil }}e{{ end }}{{ default 7 $l.zero }}{{ if eq \"x\" \"y\" \"x\" }}f{{ end }}", "bce7f")
	f(`{{ if gt (ceil 1.2) 1.5 }}a{{ end }}{{ if gt (duration "3s") 2.0 }}b{{ end }}`, "ab")
}
