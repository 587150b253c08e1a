package skipindex

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex/column"
)

var withVocabulary = Options{BitsPerKey: 6, MaxBytes: 1 << 20, VocabularyBytes: 1 << 20}

// testFor returns the test that a line has a text, or with negate that it lacks it.
func testFor(text string, negate bool) *WordTest {
	find := func(b []byte, from int) (start, end int) {
		at := bytes.Index(b[from:], []byte(text))
		if at < 0 {
			return -1, -1
		}
		return from + at, from + at + len(text)
	}
	test := new(WordTest)
	test.Require([]Needle{{Text: text, Find: find}}, negate)
	return test
}

// chunkOfLines returns the skip index of a chunk with a vocabulary of at most room bytes.
func chunkOfLines(room int, blocks ...[]string) *ChunkIndex {
	o := testObject()
	o.Metas, o.Blocks, o.filter = make([]BlockMeta, len(blocks)), nil, filter{}
	for _, lines := range blocks {
		o.Blocks = append(o.Blocks, Build(inputOfLines(lines...), withVocabulary))
	}
	o.BuildVocabulary(room)
	o.BuildFields(0)
	return o
}

// requireRightAnswer compares the answer for a text with the lines of a block.
func requireRightAnswer(t *testing.T, r *WordReader, b *Block, lines []string, text string, negate bool) WordAnswer {
	t.Helper()
	want := make([]uint64, len(lines))
	for i, line := range lines {
		if strings.Contains(line, text) != negate {
			want[i] = 1
		}
	}
	answer, encoded := r.Answer(testFor(text, negate), b, true)
	if answer != SomeMayPass {
		require.Equal(t, slices.Contains(want, 1), answer == SomePass, "%q in %q", text, lines)
	}
	if answer == SomePass {
		var c column.Column
		require.True(t, c.Decode(encoded, len(lines)))
		require.Equal(t, want, c.Index, "%q in %q", text, lines)
	}
	return answer
}

func TestVocabularyAnswersPartsOfWords(t *testing.T) {
	lines := []string{
		"startStation=suzhou", "", "restart_2 failed 17times", "数据库连接池已耗尽", "deadbeef00",
		"a" + strings.Repeat("xy", 70),
	}
	built := Build(inputOfLines(lines...), withVocabulary)
	stored := chunkOfLines(1<<20, []string{"other"}, lines)
	opened, _, err := Open(stored.Append(nil), stored.Ref)
	require.NoError(t, err)

	for _, b := range []*Block{&built, &opened.Blocks[1], &recordOf(opened).Object().Blocks[1]} {
		for text, want := range map[string]WordAnswer{
			"start": SomePass, "startStat": SomePass, "times": SomePass, "连接": SomePass, "yxyx": SomePass,
			"Start": NonePasses, "other": NonePasses, "failedtimes": NonePasses,
		} {
			require.Equal(t, want, requireRightAnswer(t, new(WordReader), b, lines, text, false), text)
			require.Equal(t, SomePass, requireRightAnswer(t, new(WordReader), b, lines, text, true), text)
		}
	}
}

func TestRunsOf(t *testing.T) {
	require.Equal(t, []string{"conn", "refused", "сбой"}, RunsOf("GET conn_refused: dead beef 12345 сбой", false))
	require.Equal(t, []string{"ſſ"}, RunsOf("ſſ", false))
	require.Empty(t, RunsOf("ſſ", true), "ss is too short")
}

// randomLines returns lines with frequent words, and with random tokens that may overlap them.
func randomLines(random *rand.Rand, count int) (lines []string) {
	frequent := []string{"timeout", "timeouts", "retry", "WARN", "переполнение", "added", "x", "0af3", "id"}
	for range count {
		var line strings.Builder
		for range random.IntN(6) {
			line.WriteString(frequent[random.IntN(len(frequent))])
			if random.IntN(6) == 0 {
				line.WriteString([]string{" ", " ", "", " meout", " WARN"}[random.IntN(5)])
				for range 1 + random.IntN(7) {
					line.WriteByte(byte('a' + random.IntN(26)))
				}
			}
			line.WriteByte("  _7=\n"[random.IntN(6)])
		}
		lines = append(lines, line.String())
	}
	return lines
}

// TestVocabularyAgainstLines looks up parts of random lines, in vocabularies with and without their rare runs.
func TestVocabularyAgainstLines(t *testing.T) {
	testshort.Skip(t)
	random := rand.New(rand.NewPCG(testseed.Of(t), 0))
	answers := map[bool]map[WordAnswer]int{false: {}, true: {}}
	for round := range 20 {
		blocks := [][]string{randomLines(random, 300), randomLines(random, 1+random.IntN(300))}
		cramped := round%2 == 0
		room := 1 << 20
		if cramped {
			room = 5000
		}
		o := chunkOfLines(room, blocks...)
		var r WordReader
		for range 100 {
			line := blocks[0][random.IntN(len(blocks[0]))]
			for _, text := range RunsOf(line[min(len(line), random.IntN(4)):], false) {
				text = text[:minWord+random.IntN(len(text)-minWord+1)]
				for i := 0; i < len(blocks) && !isHex([]byte(text)); i++ {
					answers[cramped][requireRightAnswer(t, &r, &o.Blocks[i], blocks[i], text, random.IntN(4) == 0)]++
				}
			}
		}
	}
	require.Zero(t, answers[false][SomeMayPass])
	require.Positive(t, answers[false][NonePasses])
	require.Positive(t, answers[true][SomeMayPass], "no run was left out")
	require.Positive(t, answers[true][SomePass])
}

// Bloom filters ignore the case, so they do not rule out a frequent word in another case.
func TestVocabularyWithoutRareRunsKnowsFrequentWordsInAnyCase(t *testing.T) {
	var lines []string
	for i := range 200 {
		lines = append(lines, fmt.Sprintf("POST update of zq%c%c", 'a'+i%20, 'a'+i/20))
	}
	lines = append(lines, "REPOSTED", "preUpdates")
	b := &chunkOfLines(400, lines).Blocks[0]
	for text, want := range map[string]WordAnswer{
		"UPDATE": NonePasses, "post": NonePasses, "POST": SomePass, "Update": SomePass, "zqab": SomeMayPass,
	} {
		require.Equal(t, want, requireRightAnswer(t, new(WordReader), b, lines, text, false), text)
	}
}

func TestVocabularyOfLinesOutOfOrder(t *testing.T) {
	in := inputOfLines("first line", "second line", "third")
	slices.Reverse(in.Start)
	slices.Reverse(in.End)
	b := Build(in, withVocabulary)
	lines := []string{"third", "second line", "first line"}
	require.Equal(t, SomePass, requireRightAnswer(t, new(WordReader), &b, lines, "line", false))
}

func TestVocabularyNeedsRoom(t *testing.T) {
	lines := randomLines(rand.New(rand.NewPCG(1, 2)), 300)
	require.Nil(t, chunkOfLines(100, lines).vocabulary)

	opts := withVocabulary
	opts.VocabularyBytes = 500
	b := Build(inputOfLines(lines...), opts)
	require.False(t, b.HasVocabulary())

	// A block without a vocabulary answers nothing, although its chunk has one.
	o := &ChunkIndex{Blocks: []Block{b, Build(inputOfLines("a timeout"), opts)}}
	o.BuildVocabulary(1 << 20)
	o.BuildFields(0)
	var r WordReader
	require.Equal(t, SomeMayPass, requireRightAnswer(t, &r, &o.Blocks[0], lines, "retry", false))
	require.Equal(t, NonePasses, requireRightAnswer(t, &r, &o.Blocks[1], []string{"a timeout"}, "retry", false))
}

// TestVocabularyIsAPartOfItsOwn also reads it from a bundle.
func TestVocabularyIsAPartOfItsOwn(t *testing.T) {
	for i := range 1000 {
		require.Zero(t, FieldParts(fmt.Sprint("field", i))&Vocabulary)
	}

	lines := []string{"a timeout", "done"}
	o := chunkOfLines(1<<20, lines)
	w := BundleWriter{Tenant: o.Ref.Tenant}
	w.Add(o.Ref, o.Append(nil))
	data, layout := w.Bytes()
	bundle, err := OpenBundle(data[layout.Middle.From:], o.Ref.Tenant)
	require.NoError(t, err)
	at, _ := bundle.Find(o.Ref)
	parts := Bytes{Head: data[at.Head.From:at.Head.To]}
	parts.Fields[vocabularyGroup] = data[at.Group(vocabularyGroup).From:at.Group(vocabularyGroup).To]

	for read, want := range map[Parts]WordAnswer{0: SomeMayPass, Vocabulary: SomePass} {
		opened, err := OpenParts(&parts, read, o.Ref)
		require.NoError(t, err)
		record := OpenCached(AppendCached(nil, &o.Ref, opened, read, 0))
		require.Equal(t, read, record.Parts()&Vocabulary)
		b := &record.Object().Blocks[0]
		require.True(t, b.HasVocabulary())
		require.Equal(t, want, requireRightAnswer(t, new(WordReader), b, lines, "time", false))
	}
}

func TestVocabularyGolden(t *testing.T) {
	o := chunkOfLines(1<<20, []string{"open file", "close file 7", "open file"}, []string{"", "file_lock open"})
	want := "\x17\x17" + "\x01\x01" + "file\nopen\nclose\nlock\n" +
		"\x0e\x0e" + "\x01\x02\x00" + "\x01\x01\x02\x01\x00" + "\x00" + "\x01\x02\x02\x01\x00" +
		"\x07\x07" + "\x03\x00\x01\x00" + "\x02\x02\x03"
	require.Equal(t, want, string(o.fields.parts[vocabularyGroup]))
}

// FuzzVocabulary reads any bytes as the vocabulary of a chunk.
func FuzzVocabulary(f *testing.F) {
	lines := []string{"a timeout", "done", "timeouts again"}
	o := chunkOfLines(1<<20, lines, lines[:1])
	f.Add(o.vocabulary)
	f.Add(chunkOfLines(5000, randomLines(rand.New(rand.NewPCG(1, 2)), 300), lines).vocabulary)
	f.Fuzz(func(t *testing.T, data []byte) {
		o.fields.parts[vocabularyGroup] = data
		var r WordReader
		for _, test := range []*WordTest{testFor("timeout", false), testFor("done", true)} {
			for i := range o.Blocks {
				if answer, encoded := r.Answer(test, &o.Blocks[i], true); answer == SomePass {
					require.True(t, new(column.Column).Decode(encoded, o.Blocks[i].Entries))
				}
			}
		}
	})
}

// FuzzVocabularyOfLines looks up any text in any lines.
func FuzzVocabularyOfLines(f *testing.F) {
	f.Add("startStation=suzhou|re_start2 \xd0|Заказ 17", "start")
	f.Fuzz(func(t *testing.T, all, text string) {
		lines := strings.Split(all, "|")
		o := chunkOfLines(1<<20, lines)
		for _, run := range RunsOf(text, false) {
			requireRightAnswer(t, new(WordReader), &o.Blocks[0], lines, run, false)
		}
	})
}

// serviceLines returns a block of 256 KB with a few dozen messages.
func serviceLines(random *rand.Rand) (lines []string) {
	verbs := []string{"create", "cancel", "query", "modify", "refund", "preserve"}
	nouns := []string{"Order", "Ticket", "Route", "Station", "Payment", "Contact"}
	for size := 0; size < 256<<10; size += len(lines[len(lines)-1]) {
		noun := nouns[random.IntN(len(nouns))]
		lines = append(lines, fmt.Sprintf("16:42:20.%03d INFO %sService#%d trace=%016x [%s%s] finished with status %d",
			random.IntN(1000), noun, random.IntN(400), random.Uint64(), verbs[random.IntN(len(verbs))], noun, 200))
	}
	return lines
}

// BenchmarkVocabulary reports the bytes of lines for which a vocabulary is built, and of which it counts a word.
func BenchmarkVocabulary(b *testing.B) {
	lines := serviceLines(rand.New(rand.NewPCG(1, 2)))
	in := inputOfLines(lines...)
	for name, room := range map[string]int{"build without": 0, "build with": 1 << 20} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(in.Buf)))
			for b.Loop() {
				Build(in, Options{BitsPerKey: 6, MaxBytes: 1 << 20, VocabularyBytes: room})
			}
		})
	}

	o, test := chunkOfLines(1<<20, lines), testFor("refund", false)
	b.Run("answer", func(b *testing.B) {
		b.SetBytes(int64(len(in.Buf)))
		for b.Loop() {
			new(WordReader).Answer(test, &o.Blocks[0], true)
		}
	})
}
