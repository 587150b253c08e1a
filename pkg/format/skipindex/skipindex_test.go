package skipindex

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/model"
)

// sample is a block of lines for Build.
type sample struct {
	ts    []int64
	lines []string
	meta  [][]model.Pair
}

func (s *sample) input() Input {
	var in Input
	for i, line := range s.lines {
		in.Buf = append(in.Buf, fmt.Sprintf("\x80\x90%d,", i)...) // bytes between the lines of a block
		in.Ts = append(in.Ts, s.ts[i])
		in.Start = append(in.Start, uint32(len(in.Buf)))
		in.Buf = append(in.Buf, line...)
		in.End = append(in.End, uint32(len(in.Buf)))
	}
	in.Buf = append(in.Buf, "\x81tail"...)
	if s.meta != nil {
		in.Metadata = func(i int, dst []model.Pair) []model.Pair { return append(dst, s.meta[i]...) }
	}
	return in
}

var wide = Options{BitsPerKey: 8, MaxBytes: 1 << 20}

func randomSample(rng *rand.Rand, n int) *sample {
	s := &sample{}
	now := rng.Int64N(1 << 61)
	step := []int64{1, 1e6, 1e9}[rng.IntN(3)]
	now -= now % step
	for range n {
		now += rng.Int64N(5000) * step
		s.ts = append(s.ts, now)
		s.lines = append(s.lines, randomLine(rng))
	}
	if rng.IntN(2) == 0 {
		for range n {
			var pairs []model.Pair
			if rng.IntN(4) > 0 {
				pairs = append(pairs, model.Pair{Name: "level", Value: []string{"info", "warn", ""}[rng.IntN(3)]})
			}
			if rng.IntN(2) > 0 {
				pairs = append(pairs, model.Pair{Name: "trace_id", Value: fmt.Sprintf("%x", rng.Uint64())})
			}
			s.meta = append(s.meta, pairs)
		}
	}
	return s
}

func randomLine(rng *rand.Rand) string {
	words := []string{"error", "Connection", "refused", "größe", "ſtop", "\u212aelvin", "a_b_c", "12345", "123", "x", "", "日本語", "deadbeef0123456789abcdef", "\xff\xfe"}
	var b strings.Builder
	for range rng.IntN(12) {
		switch rng.IntN(4) {
		case 0:
			fmt.Fprintf(&b, "%x", rng.Uint64()>>rng.IntN(64))
		case 1:
			fmt.Fprintf(&b, "%016x%016x", rng.Uint64(), rng.Uint64())
		default:
			b.WriteString(words[rng.IntN(len(words))])
		}
		b.WriteString([]string{" ", "=", "-", "", ":\"", "\n"}[rng.IntN(6)])
	}
	return b.String()
}

// TestFilterNeverRulesOut searches for parts of lines, whatever their bounds, and in other cases: no filter may exclude them.
func TestFilterNeverRulesOut(t *testing.T) {
	testshort.Skip(t)
	rng := rand.New(rand.NewPCG(testseed.Of(t), 0))
	for range 60 {
		s := randomSample(rng, 1+rng.IntN(200))
		b := Build(s.input(), Options{BitsPerKey: 2 + 8*rng.Float64(), MaxBytes: 1 << 20})
		for range 200 {
			i := rng.IntN(len(s.lines))
			line := s.lines[i]
			from := rng.IntN(len(line) + 1)
			to := from + rng.IntN(len(line)+1-from)
			needle := line[from:to]
			require.True(t, b.MayContain([]Predicate{{Text(needle, false)}}), "%q of %q", needle, line)
			folded := strings.Map(func(r rune) rune {
				if r == '\u212a' || r == 'ſ' {
					return map[rune]rune{'\u212a': 'k', 'ſ': 'S'}[r]
				}
				if r < 0x80 && rng.IntN(2) == 0 {
					return []rune(strings.ToUpper(string(r)))[0]
				}
				return r
			}, strings.ToValidUTF8(needle, ""))
			if strings.ToValidUTF8(needle, "") == needle {
				require.True(t, b.MayContain([]Predicate{{Text(folded, true)}}), "%q of %q", folded, line)
			}
			absent := Text("quetzalcoatlusXYZQQ", false)
			require.True(t, b.MayContain([]Predicate{{absent, Text(needle, false)}}))
			if s.meta != nil {
				for _, p := range s.meta[i] {
					require.True(t, b.MayContain([]Predicate{{Pair(p.Name, p.Value)}}))
				}
			}
		}
	}
}

func TestFilterRulesOut(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	s := &sample{}
	for i := range 1500 {
		s.ts = append(s.ts, int64(i)*1e9)
		s.lines = append(s.lines, fmt.Sprintf(`level=info msg="request done" id=%08x-%04x-%04x trace=%016x%016x user=%d`,
			rng.Uint32(), rng.IntN(1<<16), rng.IntN(1<<16), rng.Uint64(), rng.Uint64(), rng.IntN(1e9)))
	}
	b := Build(s.input(), Options{BitsPerKey: 6, MaxBytes: 1 << 20})
	wrong := map[string]int{}
	const tries = 2000
	for range tries {
		for kind, n := range map[string]Probe{
			"id in dashes":  Text(fmt.Sprintf("id=%08x-%04x-", rng.Uint32(), rng.IntN(1<<16)), false),
			"trace":         Text(fmt.Sprintf("%016x%016x", rng.Uint64(), rng.Uint64()), false),
			"bare id":       Text(fmt.Sprintf("%08x-%04x-%04x", rng.Uint32(), rng.IntN(1<<16), rng.IntN(1<<16)), false),
			"word":          Text([]string{"quetzal", "Deadline", "kerfuffle", "flibber"}[rng.IntN(4)], false),
			"word any case": Text("DEADLINE", true),
			"whole number":  Text(fmt.Sprintf("=%d ", 1e10+rng.Int64N(1e10)), false),
			"pair":          Pair("trace_id", fmt.Sprint(rng.Uint64())),
		} {
			if b.MayContain([]Predicate{{n}}) {
				wrong[kind]++
			}
		}
	}
	for kind, n := range wrong {
		require.Less(t, n, tries/10, kind)
	}
	require.True(t, b.MayContain([]Predicate{{Text("a1", false)}}), "too short to tell")
	require.True(t, Predicate{Text("quetzal", false), Text("x", false)}.Blind())
}

func TestColumns(t *testing.T) {
	testshort.Skip(t)
	rng := rand.New(rand.NewPCG(7, 7))
	for range 100 {
		s := randomSample(rng, 1+rng.IntN(600))
		b := Build(s.input(), wide)
		require.Equal(t, s.ts[0], b.MinTime)
		require.Equal(t, s.ts[len(s.ts)-1], b.MaxTime)
		require.Equal(t, len(s.ts), b.Entries)
		checkColumns(t, s, &b)
	}
}

// TestTouches checks time ranges in which some blocks have no entry.
func TestTouches(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	apart := 0
	for range 300 {
		s := randomSample(rng, 2+rng.IntN(20))
		b := Build(s.input(), wide)
		rounded := unit(b.columns[0]) - 1
		if b.Clean(1) {
			rounded = 0
		}
		for range 20 {
			first := b.MinTime - 2e6 + rng.Int64N(b.MaxTime-b.MinTime+4e6)
			last := first + rng.Int64N(5e6)
			has := slices.ContainsFunc(s.ts, func(ts int64) bool { return first <= ts && ts <= last })
			near := slices.ContainsFunc(s.ts, func(ts int64) bool { return first-rounded <= ts && ts <= last+rounded })
			if touches := b.Touches(first, last); has {
				require.True(t, touches)
			} else if !near {
				require.False(t, touches)
				apart++
			}
		}
	}
	require.Greater(t, apart, 100)
	bare := Block{MinTime: 1, MaxTime: 9, Entries: 2}
	require.True(t, bare.Touches(4, 5), "it has no column of times")
	require.False(t, bare.Touches(10, 11))
}

func checkColumns(t *testing.T, s *sample, b *Block) {
	var times Times
	require.True(t, b.Times(&times))
	for i, ts := range s.ts {
		require.Equal(t, ceilDiv(ts, times.Unit), times.Ticks[i])
		require.True(t, !times.Exact || ts == times.Ticks[i]*times.Unit)
	}
	require.True(t, b.Clean(5e9))
	require.Equal(t, times.Exact, b.Clean(5e9+1))
	lengths, ok := b.Lengths(nil)
	require.True(t, ok)
	sum, meta := int64(0), int64(0)
	for i, line := range s.lines {
		require.Equal(t, uint64(len(line)), lengths[i])
		sum += int64(len(line))
	}
	columns, complete := b.Columns(nil, func(name string) bool { return name == "level" })
	require.True(t, complete)
	for i := range s.meta {
		want, got := "none", "none"
		for _, p := range s.meta[i] {
			meta += int64(len(p.Name) + len(p.Value))
			if p.Name == "level" {
				want = p.Value
			}
		}
		if len(columns) > 0 && columns[0].Index[i] > 0 {
			got = columns[0].Values[columns[0].Index[i]-1]
		}
		require.Equal(t, want, got)
	}
	require.Equal(t, sum, b.LineBytes)
	require.Equal(t, meta, b.MetaBytes)
	_, complete = b.Columns(nil, nil)
	require.True(t, complete)
}

func TestRoom(t *testing.T) {
	testshort.Skip(t)
	s := randomSample(rand.New(rand.NewPCG(3, 3)), 1000)
	for room := range 200 {
		b := Build(s.input(), Options{BitsPerKey: 6, MaxBytes: room * 100})
		require.LessOrEqual(t, b.Bytes(), room*100)
		require.Equal(t, 1000, b.Entries)
	}
	require.Zero(t, Build(Input{}, wide))
}

func testObject() *ChunkIndex {
	s := &sample{
		ts: []int64{1700000000000000001, 1700000001000000000, 1700000001000000000}, lines: []string{"GET /index 200", "connection refused 0123456789abcdef", ""},
		meta: [][]model.Pair{{{Name: "level", Value: "info"}}, {{Name: "level", Value: "warn"}, {Name: "pod", Value: "a"}}, nil},
	}
	late := &sample{ts: []int64{1700000002000000000}, lines: []string{"größe"}}
	return &ChunkIndex{
		Ref:  model.ChunkRef{Tenant: "acme", Fingerprint: 0x39f314664f94044d, From: 1700000000000, Through: 1700000002000, Checksum: 0xa2bd1dff},
		Size: 5000, Version: 4, Encoding: 5, SymbolsOffset: 300, SymbolsLength: 20,
		Metas:  []BlockMeta{{Offset: 400, Length: 1000, Sum: 7, Size: 1500}, {Offset: 1404, Length: 50, Sum: 9, Size: 6}},
		Blocks: []Block{Build(s.input(), wide), Build(late.input(), wide)},
	}
}

func TestObject(t *testing.T) {
	o := testObject()
	data := o.Append(nil)
	got, l, err := Open(data, o.Ref)
	require.NoError(t, err)
	require.Equal(t, len(data), l.Filters)
	require.Equal(t, data, got.Append(nil))
	for n := range len(data) {
		_, _, err := Open(data[:n:n], o.Ref)
		require.ErrorIs(t, err, ErrCorrupt)
	}
	other := o.Ref
	other.Checksum++
	_, _, err = Open(data, other)
	require.ErrorIs(t, err, ErrForeign)
	for i := range data {
		bad := slices.Clone(data)
		bad[i] ^= 0x10
		_, _, err := Open(bad, o.Ref)
		require.Error(t, err, "byte %d", i)
	}
}

// TestGolden compares the format with golden bytes: what was written once must stay readable.
func TestGolden(t *testing.T) {
	golden(t, "testdata/golden.hex", testObject().Append(nil))
}

// golden requires the bytes that a file has in hexadecimal.
func golden(t *testing.T, file string, data []byte) {
	t.Helper()
	if os.Getenv("UPDATE_GOLDEN") != "" {
		require.NoError(t, os.WriteFile(file, []byte(hex.EncodeToString(data)+"\n"), 0o644))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	want, err := hex.DecodeString(strings.TrimSpace(string(text)))
	require.NoError(t, err)
	require.Equal(t, want, data)
}

// resummed returns bytes with a valid checksum of the directory, so that a fuzzer gets past it.
func resummed(data []byte) []byte {
	if len(data) > frontSize+4 {
		end := frontSize + int(binary.BigEndian.Uint32(data[5:]))
		if end > 0 && end+4 <= len(data) {
			data = slices.Clone(data)
			binary.BigEndian.PutUint32(data[end:], sumOf(data[:end]))
		}
	}
	return data
}

func FuzzOpen(f *testing.F) {
	o := testObject()
	data := o.Append(nil)
	f.Add(data)
	f.Add(data[:60])
	f.Fuzz(func(t *testing.T, data []byte) {
		got, _, err := Open(resummed(data), o.Ref)
		if err != nil {
			return
		}
		for i := range got.Blocks {
			use(&got.Blocks[i])
		}
	})
}

// FuzzBlock checks that damaged columns and filters with a valid checksum cause no panic.
func FuzzBlock(f *testing.F) {
	for _, b := range testObject().Blocks {
		f.Add(b.columns, b.filter.zone(0), b.Entries)
	}
	f.Fuzz(func(t *testing.T, columns, zone []byte, entries int) {
		b := Block{Entries: entries % 10000, columns: columns}
		if len(zone) > 0 {
			b.filter = filter{profile: profile(mix(uint64(zone[0]))), size: uint32(len(zone)), strips: new(strips)}
			for z := range b.filter.strips {
				b.filter.strips[z] = zone
			}
		}
		use(&b)
	})
}

func use(b *Block) {
	var times Times
	b.Times(&times)
	b.Lengths(nil)
	b.Columns(nil, nil)
	b.Clean(1)
	b.MayContain([]Predicate{{Text("needle in a haystack 0123456789abcdef", false)}})
}

func BenchmarkBuild(b *testing.B) {
	s := &sample{}
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range 1000 {
		s.ts = append(s.ts, int64(i)*1e9)
		s.lines = append(s.lines, fmt.Sprintf(`{"level":"info","msg":"request completed","method":"GET","path":"/api/v1/orders/%d","status":200,"duration_ms":%d,"trace_id":"%016x%016x","user":"user-%d"}`,
			rng.IntN(1e6), rng.IntN(1000), rng.Uint64(), rng.Uint64(), rng.IntN(5000)))
	}
	in := s.input()
	b.SetBytes(int64(len(in.Buf)))
	for b.Loop() {
		Build(in, Options{BitsPerKey: 6, MaxBytes: 6000})
	}
}

// TestFilterWithoutNumbers checks that filters leave out short numbers if there are many.
func TestFilterWithoutNumbers(t *testing.T) {
	build := func(distinct int) Block {
		s := &sample{}
		for i := range 2000 {
			s.ts = append(s.ts, int64(i)*1e9)
			s.lines = append(s.lines, fmt.Sprintf("sshd[%d]: port %d of host-%d", 11999-i%distinct, 20000+i%distinct, i%100))
		}
		return Build(s.input(), wide)
	}
	number, word := []Predicate{{Text("[11999]", false)}}, []Predicate{{Text(" quetzal ", false)}}
	few, many := build(10), build(2000)
	require.Less(t, many.Bytes()-len(many.columns), 100)
	require.True(t, few.MayContain(number) && many.MayContain(number))
	require.False(t, few.MayContain(word) || many.MayContain(word))
	absent := []Predicate{{Text("[99999]", false)}, {Text("[99998]", false)}, {Text("[99997]", false)}}
	require.False(t, few.MayContain(absent))
	require.True(t, many.MayContain(absent), "it cannot tell")
}

// TestWantedZones searches for IDs in some zones of the filters: these must exclude about as much as all zones do.
func TestWantedZones(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	id := func() string {
		return fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", rng.Uint32(), rng.IntN(1<<16), rng.IntN(1<<16), rng.IntN(1<<16), rng.Uint64()>>16)
	}
	s := &sample{}
	for i := range 1500 {
		s.ts, s.lines = append(s.ts, int64(i)*1e9), append(s.lines, fmt.Sprintf(`level=info msg="request done" id=%s user=%d`, id(), rng.IntN(1e9)))
	}
	o := testObject()
	o.Blocks[0], o.Blocks[1] = Build(s.input(), Options{BitsPerKey: 6, MaxBytes: 1 << 20}), Block{}
	data := o.Append(nil)
	_, l, err := Open(data, o.Ref)
	require.NoError(t, err)
	const tries = 1000
	zones, wrong, all := 0, 0, 0
	look := func(id string) (some, whole bool) {
		predicates := []Predicate{{Text(id, false)}}
		want := Wanted(predicates)
		zones += want.Zones()
		b := Bytes{Head: data[:l.Directory]}
		for z := range Zones {
			if want.Has(Zone(z)) {
				b.Zones[z] = data[l.Columns+z*l.strip():][:l.strip()]
			}
		}
		part, err := OpenParts(&b, want, o.Ref)
		require.NoError(t, err)
		return part.Blocks[0].MayContain(predicates), o.Blocks[0].MayContain(predicates)
	}
	for range tries {
		some, whole := look(id())
		require.True(t, some || !whole)
		if some {
			wrong++
		}
		if whole {
			all++
		}
	}
	require.LessOrEqual(t, zones, selectiveKeys*tries)
	require.LessOrEqual(t, wrong, all+tries/50)
	for _, line := range s.lines[:100] {
		some, _ := look(line[strings.Index(line, "id=")+3:][:36])
		require.True(t, some)
	}
	require.Zero(t, Wanted(nil))
	require.Equal(t, 1, Wanted([]Predicate{{Pair("trace_id", "1")}}).Zones())
	many := make(Predicate, 1000)
	for i := range many {
		many[i] = Pair("trace_id", fmt.Sprint(i))
	}
	require.Equal(t, Filters, Wanted([]Predicate{many}), "one zone at least of each")
}
