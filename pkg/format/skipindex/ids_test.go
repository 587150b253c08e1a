package skipindex

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
)

var withChunkFilter = Options{BitsPerKey: 6, MaxBytes: 1 << 20, ChunkBytes: 1 << 20}

// chunkOf returns the skip index of a chunk with these lines in each block, after a round trip through its bytes.
func chunkOf(t testing.TB, opts Options, blocks ...[]string) *ChunkIndex {
	o := &ChunkIndex{Metas: make([]BlockMeta, len(blocks))}
	for n, lines := range blocks {
		s := &sample{lines: lines}
		for i := range lines {
			s.ts = append(s.ts, int64(n)*1e12+int64(i))
		}
		o.Blocks = append(o.Blocks, Build(s.input(), opts))
	}
	o.BuildChunkFilter()
	opened, _, err := Open(o.Append(nil), o.Ref)
	require.NoError(t, err)
	return opened
}

// requireFound requires that no form of a skip index rules out a text that one of its blocks has.
func requireFound(t *testing.T, o *ChunkIndex, record Cached, block int, text string, fold bool) {
	predicates := []Predicate{{Text(text, fold)}}
	_, skipped := record.CanSkip(predicates, math.MinInt64, math.MaxInt64)
	if skipped || !o.Blocks[block].MayContain(predicates) {
		t.Fatalf("%q is ruled out, fold %t, by the record %t", text, fold, skipped)
	}
}

func recordOf(o *ChunkIndex) Cached { return OpenCached(AppendCached(nil, &o.Ref, o, Whole, 0)) }

// randomIDs returns a short line of digits, hex digits and separators, in which IDs of all kinds overlap.
func randomIDs(rng *rand.Rand) string {
	var line []byte
	for range 1 + rng.IntN(5) {
		alphabet := []string{"0123456789", "0123456789", "0123456789abcdef", "019AFgz_\xc3", "12.",
			"abcdefABF`g1"}[rng.IntN(6)]
		for range []int{1, 3, 8, 9, 13, 16, 17, 24}[rng.IntN(8)] + rng.IntN(2) {
			line = append(line, alphabet[rng.IntN(len(alphabet))])
		}
		line = append(line, []string{"", ".", ".", "-", " ", "x"}[rng.IntN(6)]...)
	}
	return string(line)
}

// TestEverySubstringIsFound compares the filters with a plain search. A block has one line and many bits for each key,
// so a missing key is not hidden by a false positive.
func TestEverySubstringIsFound(t *testing.T) {
	testshort.Skip(t)
	rng := rand.New(rand.NewPCG(testseed.Of(t), 0))
	for round := range 40 {
		var blocks [][]string
		for range minFilteredBlocks {
			blocks = append(blocks, []string{randomIDs(rng)})
		}
		opts := Options{BitsPerKey: 16, MaxBytes: 1 << 20, ChunkBytes: 1 << 20}
		if round%4 == 0 {
			opts.MaxBytes, opts.ChunkBytes = 20+rng.IntN(100), 1+rng.IntN(8)
		}
		o := chunkOf(t, opts, blocks...)
		record := recordOf(o)
		for block, lines := range blocks {
			line := lines[0]
			for from := range len(line) {
				for to := from + 1; to <= min(len(line), from+36); to++ {
					requireFound(t, o, record, block, line[from:to], false)
				}
				if !strings.Contains(line[from:], "\xc3") {
					requireFound(t, o, record, block, strings.ToUpper(line[from:]), true)
				}
			}
		}
	}
}

// FuzzText checks that a filter never rules out a part of a line.
func FuzzText(f *testing.F) {
	f.Add("order 1674981729559 from 110.1.22.133.4 span=B553efe73d6a6827", uint8(8), uint8(10))
	f.Add("trace 501f539ab1707fc72340143811622c63 "+strings.Repeat("7", 140), uint8(20), uint8(170))
	f.Fuzz(func(t *testing.T, line string, from, length uint8) {
		text := line[min(int(from), len(line)):]
		text = text[:min(int(length), len(text))]
		other := []string{"other"}
		opts := Options{BitsPerKey: 16, MaxBytes: 1 << 20, ChunkBytes: 1 << 20}
		o := chunkOf(t, opts, []string{line}, other, other, other)
		requireFound(t, o, recordOf(o), 0, text, false)
		requireFound(t, o, recordOf(o), 0, text, true)
	})
}

// idKinds make texts as people search for them: without the bytes around them.
var idKinds = map[string]func(r *rand.Rand) string{
	"8 digits":  func(r *rand.Rand) string { return fmt.Sprint(1e7 + r.Int64N(9e7)) },
	"13 digits": func(r *rand.Rand) string { return fmt.Sprint(1e12 + r.Int64N(9e12)) },
	"19 digits": func(r *rand.Rand) string { return fmt.Sprint(1e18 + r.Int64N(8e18)) },
	"16 hex":    func(r *rand.Rand) string { return fmt.Sprintf("%016x", r.Uint64()) },
	"32 hex":    func(r *rand.Rand) string { return fmt.Sprintf("%016x%016x", r.Uint64(), r.Uint64()) },
	"address": func(r *rand.Rand) string {
		return fmt.Sprintf("10.%d.%d.%d", r.IntN(4), r.IntN(256), 100+r.IntN(156))
	},
	"UUID": func(r *rand.Rand) string {
		return fmt.Sprintf("%08x-%04x-4%03x-a%03x-%012x",
			r.Uint32(), r.IntN(1<<16), r.IntN(1<<12), r.IntN(1<<12), r.Uint64()>>16)
	},
}

// TestAbsentIDsAreRuledOut searches in blocks that have IDs of all kinds, with the zones that a query reads.
func TestAbsentIDsAreRuledOut(t *testing.T) {
	testshort.Skip(t)
	rng := rand.New(rand.NewPCG(1, 1))
	names := []string{"8 digits", "13 digits", "19 digits", "16 hex", "32 hex", "address", "UUID"}
	blocks := make([][]string, 8)
	for i := range blocks {
		for k := range 200 * len(names) {
			blocks[i] = append(blocks[i], "id="+idKinds[names[k%len(names)]](rng))
		}
	}
	o := chunkOf(t, withChunkFilter, blocks...)
	for _, name := range names {
		const tries = 1000
		read, passed := 0, 0
		for range tries {
			predicates := []Predicate{{Text(idKinds[name](rng), false)}}
			part := OpenCached(AppendCached(nil, &o.Ref, o, Wanted(predicates), 0)).Object()
			for i := range part.Blocks {
				if part.Blocks[i].MayContain(predicates) {
					read++
				}
			}
			if part.filter.mayContain(predicates, nil) {
				passed++
			}
		}
		if name == "8 digits" {
			// One of their three anchors is really among the million that there are in 0.5 % of these blocks.
			require.Less(t, read, tries*len(blocks)/100, "blocks that are read for %s", name)
			continue
		}
		require.Less(t, read, tries*len(blocks)/200, "blocks that are read for %s", name)
		if name != "16 hex" && name != "UUID" { // Their tails are in the ID set, and not in the filter of the chunk.
			require.Less(t, passed, tries*2/3, "searches for %s that test the blocks", name)
		}
	}
}

// TestWordsOfHexLetters searches for words that have no other letters than those of IDs.
func TestWordsOfHexLetters(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	lines := []string{"a Facade was readded", "id=12deadbeefcafe34"}
	for range 100 {
		lines = append(lines, "id="+idKinds["32 hex"](rng))
	}
	o := chunkOf(t, withChunkFilter, lines)
	for _, word := range []string{"Facade", "acade", "added", "deadbeefcafe", "beefca"} {
		requireFound(t, o, recordOf(o), 0, word, false)
		requireFound(t, o, recordOf(o), 0, strings.ToUpper(word), true)
	}
	for _, word := range []string{"decade", "effaced", "feedface"} {
		require.False(t, o.Blocks[0].MayContain([]Predicate{{Text(word, false)}}), word)
	}
}

// TestNeighboursAreRuledOut searches for numbers between those of a block, which also has a longer one.
func TestNeighboursAreRuledOut(t *testing.T) {
	const first, count = 1674981729559, 1000
	lines := []string{"started at 1575221344310714267"}
	for i := range count {
		lines = append(lines, fmt.Sprintf("version %d", first+2*i))
	}
	o := chunkOf(t, withChunkFilter, lines)
	wrong := 0
	for i := range count {
		if o.Blocks[0].MayContain([]Predicate{{Text(fmt.Sprint(first+2*i+1), false)}}) {
			wrong++
		}
	}
	require.Less(t, wrong, count/100)
}

// TestShortHexID searches for 12 hex digits, which may be a part of the few longer IDs of a block.
func TestShortHexID(t *testing.T) {
	o := chunkOf(t, withChunkFilter, []string{"container 501f539ab1707fc7234f14381f6a2c63 started"})
	require.True(t, o.Blocks[0].MayContain([]Predicate{{Text("539ab1707fc7", false)}}))
	require.False(t, o.Blocks[0].MayContain([]Predicate{{Text("b553efe73d6a", false)}}))
}

// TestChunkFilterAnswersAlone fills the filters of the blocks, so only that of the chunk can rule out an ID.
func TestChunkFilterAnswersAlone(t *testing.T) {
	lines := []string{"order 1674981729559"}
	o := chunkOf(t, withChunkFilter, lines, lines, lines, lines)
	for i := range o.Blocks {
		o.Blocks[i].filter.profile = newProfile(maxLength, maxLength, false)
	}
	absent := []Predicate{{Text("1674981729560", false)}}
	whole := directoryOf(t, o)
	require.True(t, whole.Join(recordOf(o)))
	require.False(t, whole.Blocks[3].MayContain(absent))
	for last, want := range map[int64]int{math.MaxInt64: 4, 1e12: 2} {
		count, ok := recordOf(o).CanSkip(absent, 0, last)
		require.True(t, ok)
		require.Equal(t, want, count)
	}
	require.Zero(t, chunkOf(t, withChunkFilter, lines, lines, lines).filter.size, "few blocks")
	require.Zero(t, chunkOf(t, wide, lines, lines, lines, lines).filter.size, "no keys were kept")
}

func readHex(t *testing.T, file string) []byte {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	data, err := hex.DecodeString(strings.TrimSpace(string(text)))
	require.NoError(t, err)
	return data
}

// linesOfFixtures are in each of the four blocks of testdata/ids-version6.hex.
var linesOfFixtures = []string{
	"Connection refused by 10.1.22.133 port=54321, order 1674981729559 at 1674981729559714267",
	"trace=501F539AB1707FC7234F14381F6A2C63 span_b553efe73d6a6827 id=3a8b4529-3275-46a5-ad70-8526b22fdfc0 dead",
}

// TestFixtures searches in the bytes that a release has written.
func TestFixtures(t *testing.T) {
	testshort.Skip(t)
	lines := linesOfFixtures
	golden(t, "testdata/ids-version6.hex", chunkOf(t, withChunkFilter, lines, lines, lines, lines).Append(nil))
	const file = "testdata/ids-version6.hex"
	o, _, err := Open(readHex(t, file), (&ChunkIndex{}).Ref)
	require.NoError(t, err)
	for _, line := range lines {
		for from := range len(line) {
			for to := from + 1; to <= len(line); to++ {
				requireFound(t, o, recordOf(o), 1, line[from:to], false)
			}
			requireFound(t, o, recordOf(o), 1, strings.ToLower(line[from:]), true)
		}
	}
	for _, text := range []string{"Deadline", "d9dd50d8c564628976cb499245925dc1", "015fd636-861e-4714-9347-2e"} {
		predicates := []Predicate{{Text(text, false)}}
		record := OpenCached(AppendCached(nil, &o.Ref, o, Wanted(predicates), 0))
		_, ok := record.CanSkip(predicates, 0, math.MaxInt64)
		require.True(t, ok, "%s in %s", text, file)
	}
	lengths, ok := o.Blocks[3].Lengths(nil)
	require.True(t, ok)
	require.Equal(t, []uint64{uint64(len(lines[0])), uint64(len(lines[1]))}, lengths)
}

// TestCoarseColumns checks that a block with little room keeps its timestamps in seconds.
func TestCoarseColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	s := &sample{}
	for i := range 1000 {
		s.ts, s.lines = append(s.ts, int64(i)*1e8+rng.Int64N(1e8)), append(s.lines, randomLine(rng))
	}
	b := Build(s.input(), Options{MaxBytes: 1 << 20, FineBytes: 1000})
	require.Less(t, b.Bytes(), 200)
	require.False(t, b.HasLengths() || b.Exact() || b.Clean(1e6))
	require.True(t, b.Clean(7e9))
	var times Times
	require.True(t, b.Times(&times))
	for i, ts := range s.ts {
		require.Equal(t, ceilDiv(ts, 1e9), times.Ticks[i])
	}
}
