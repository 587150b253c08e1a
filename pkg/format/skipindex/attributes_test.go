package skipindex

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/decbuf"
	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

var withAttributes = Options{BitsPerKey: 6, MaxBytes: 1 << 20, AttributeShare: 0.18, ColumnBytes: 4000}

// inAttribute returns the predicates for a text in any case in an attribute.
func inAttribute(text string) []Predicate {
	accept := func(value string) bool { return strings.Contains(strings.ToLower(value), strings.ToLower(text)) }
	return []Predicate{{Attributes(Predicate{VerbatimFolded(text)}, accept)}}
}

// traced returns entries with the metadata of an OpenTelemetry SDK.
func traced(rng *rand.Rand, entries int) *sample {
	s := &sample{}
	for i := range entries {
		s.ts = append(s.ts, int64(i)*1e9)
		s.lines = append(s.lines, fmt.Sprintf("shipped parcel P%09d", rng.IntN(1e9)))
		s.meta = append(s.meta, []model.Pair{
			{Name: "observed_timestamp", Value: fmt.Sprint(rng.Int64())},
			{Name: "region", Value: "antarctica"},
			{Name: "span_id", Value: fmt.Sprintf("%016x", rng.Uint64())},
			{Name: "trace_id", Value: fmt.Sprintf("%016x%016x", rng.Uint64(), rng.Uint64())},
		})
	}
	return s
}

// TestAttributesAreNeverRuledOut searches for parts of values, in blocks with and without room for columns and names.
func TestAttributesAreNeverRuledOut(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range testshort.Rounds(100) {
		s := randomSample(rng, 1+rng.IntN(400))
		s.meta = make([][]model.Pair, len(s.lines))
		for i := range s.meta {
			s.meta[i] = []model.Pair{
				{Name: "few", Value: []string{"", "Zanzibar", "10.20.30.40"}[rng.IntN(3)]},
				{Name: "many", Value: fmt.Sprintf("%s ORD%dX%d", randomLine(rng), rng.IntN(1e6), rng.Int64())},
			}
			if rng.IntN(500) > 0 { // With these letters the filter rules out nothing.
				s.meta[i][1].Value = strings.NewReplacer("ſ", "s", "\u212a", "k").Replace(s.meta[i][1].Value)
			}
		}
		opts := withAttributes
		opts.BitsPerKey, opts.AttributeShare = 2+14*rng.Float64(), rng.Float64()
		opts.ColumnBytes = rng.IntN(4 * len(s.lines))
		b := Build(s.input(), opts)

		for range 100 {
			value := s.meta[rng.IntN(len(s.meta))][rng.IntN(2)].Value
			from := rng.IntN(len(value) + 1)
			text := value[from : from+rng.IntN(min(40, len(value)-from)+1)]
			if !strings.ContainsFunc(text, func(r rune) bool { return r >= 0x80 }) {
				require.True(t, b.MayContain(inAttribute(strings.ToUpper(text))), "%q in %q", text, value)
			}
		}
	}

	s := traced(rng, 300)
	s.meta[7][3].Value = "\u212aelvin"
	b := Build(s.input(), withAttributes)
	require.True(t, b.MayContain(inAttribute("kelvin")))
}

// TestAttributesRuleOut counts the false positives of absent texts.
func TestAttributesRuleOut(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	texts := map[string]func() string{
		"trace ID":  func() string { return fmt.Sprintf("%016x%016x", rng.Uint64(), rng.Uint64()) },
		"span ID":   func() string { return fmt.Sprintf("%016x", rng.Uint64()) },
		"short ID":  func() string { return fmt.Sprintf("ORD%06d", rng.IntN(1e6)) },
		"number":    func() string { return fmt.Sprint(1e11 + rng.Int64N(1e11)) },
		"address":   func() string { return fmt.Sprintf("10.1.%d.%d", rng.IntN(256), rng.IntN(256)) },
		"line text": func() string { return "shipped" },
	}
	cramped := withAttributes
	cramped.ColumnBytes = 30
	for name, opts := range map[string]Options{"with names": withAttributes, "without names": cramped} {
		b := Build(traced(rng, 1000).input(), opts)
		require.Equal(t, opts != cramped, b.EachMetadata(func(*column.Column) {}), name)
		require.True(t, b.MayContain(inAttribute("arctic")), name)

		for kind, draw := range texts {
			passed := 0
			for range 1000 {
				if b.MayContain(inAttribute(draw())) {
					passed++
				}
			}
			t.Log(name, kind, passed)
			require.Less(t, passed, 100, "%s: %s", name, kind)
		}
	}
}

// TestAttributesLeaveTheLinesAlone requires that the keys of attributes are not found by a search in the lines.
func TestAttributesLeaveTheLinesAlone(t *testing.T) {
	s := traced(rand.New(rand.NewPCG(5, 6)), 1000)
	plain := withAttributes
	plain.AttributeShare = 0
	before, b := Build(s.input(), plain), Build(s.input(), withAttributes)
	require.Equal(t, before.filter.profile, b.filter.profile)
	require.LessOrEqual(t, b.Bytes()-before.Bytes(), 1000*(17+33)*18/100+64)

	for _, pairs := range s.meta {
		require.False(t, b.MayContain([]Predicate{{Text(pairs[3].Value, false)}}))
	}
	require.True(t, before.MayContain(inAttribute("absent")), "a filter without the keys rules out no attribute")
}

// TestAttributesGolden fixes the bytes, and reads the names as the releases do that know nothing of the profile.
func TestAttributesGolden(t *testing.T) {
	s := traced(rand.New(rand.NewPCG(7, 8)), 8)
	opts := withAttributes
	opts.ColumnBytes = 56 // only the names
	o := testObject()
	o.Metas, o.Blocks = o.Metas[:1], []Block{Build(s.input(), opts)}
	golden(t, "testdata/attributes-no-arrays.hex", o.Append(nil))

	o, _, err := Open(readHex(t, "testdata/attributes-version6.hex"), o.Ref)
	require.NoError(t, err)
	b := &o.Blocks[0]
	require.True(t, b.MayContain(inAttribute(s.meta[3][3].Value)))
	require.False(t, b.MayContain(inAttribute("4bf92f3577b34da6a3ce929d0e0e4736")))

	rest, _ := b.nameSection()
	require.EqualValues(t, 5, rest[0])
	var names, withoutColumn []string
	for rest = rest[1:]; len(rest) > 0; {
		var name, section []byte
		name, rest, _ = decbuf.CutSection(rest)
		section, rest, _ = decbuf.CutSection(rest)
		if names = append(names, string(name)); len(section) == 0 {
			withoutColumn = append(withoutColumn, string(name))
		}
	}
	slices.Sort(names)
	require.Equal(t, withoutColumn, slices.Compact(names))
}
