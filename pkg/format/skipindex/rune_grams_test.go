package skipindex

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"logstore/internal/unicode15"
)

// inputOfLines returns a block with one line in each nanosecond.
func inputOfLines(lines ...string) (in Input) {
	for i, line := range lines {
		in.Ts, in.Start = append(in.Ts, int64(i)), append(in.Start, uint32(len(in.Buf)))
		in.Buf = append(in.Buf, line...)
		in.End, in.Buf = append(in.End, uint32(len(in.Buf))), append(in.Buf, 0)
	}
	return in
}

func filterOfLines(lines ...string) Block {
	return Build(inputOfLines(lines...), Options{BitsPerKey: 6, MaxBytes: 1 << 20})
}

func TestWordsOfAnyScriptSkipBlocks(t *testing.T) {
	b := filterOfLines("Заказ 17 оплачен", "订单123456789012支付成功，用户：张三", "Größe geändert", "ΟΔΟΣ 𞤀𞤁𞤂")
	for _, text := range []string{"плач", "支付", "功，用", "9012支付", "röße", "аказ 17 опл", "\xb0каз", "𞤀𞤁"} {
		require.True(t, b.MayContain([]Predicate{{Text(text, false)}}), text)
	}
	for _, text := range []string{"ОПЛАЧЕН", "заказ", "GRÖẞE", "οδος", "οδοσ", "𞤢𞤣"} {
		require.True(t, b.MayContain([]Predicate{{Text(text, true)}}), text)
	}
	for _, text := range []string{"переполнение", "сбой", "连接池已耗尽", "超时", "タイムアウト", "오류", "über", "σφάλμα"} {
		require.False(t, b.MayContain([]Predicate{{Text(text, false)}}), text)
		require.False(t, b.MayContain([]Predicate{{Text(text, true)}}), text)
	}
}

func TestRuneGramsRuleOutNoSubstring(t *testing.T) {
	alphabet := strings.Split("a k K K s ſ ß ẞ ö Ö σ ς Σ ж Ж ᲀ в ⱥ Ⱥ 支 付 ， 𞤀 𞤢 1 _ \ufffd \xd0 \xb0 \xe6", " ")
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var line string
		for range 12 {
			line += alphabet[random.IntN(len(alphabet))]
		}
		b := filterOfLines(line)
		for range 20 {
			from := random.IntN(len(line))
			text := line[from : from+1+random.IntN(len(line)-from)]
			require.True(t, b.MayContain([]Predicate{{Text(text, false)}}), "%q in %q", text, line)

			other := strings.Map(unicode.SimpleFold, text)
			if !strings.ContainsRune(other, '\ufffd') && regexp.MustCompile("(?i)"+other).MatchString(line) {
				require.True(t, b.MayContain([]Predicate{{Text(other, true)}}), "%q in %q", other, line)
			}
		}
	}
}

func TestFoldRune(t *testing.T) {
	for r := range rune(0x20000) {
		want, wantStable := unicode15.Fold(r)
		if got, isStable := foldRune(r); got != want || isStable != wantStable {
			t.Fatalf("%U is folded to %U, %t instead of %U, %t", r, got, isStable, want, wantStable)
		}
	}
}

func TestRuneGramsAreThoseOfUnicode15(t *testing.T) {
	var grams []uint64
	eachRuneGram([]byte("\ufb06ation"), runeGramBytes, func(gram uint64) { grams = append(grams, gram) })
	require.Equal(t, []uint64{0xefac86_41_54, 0x41_54_49_4f_4e}, grams)
}

// A filter that was folded by a later Unicode has the grams of the rune's partner, as it has here.
func TestRunesThatFoldDifferentlyRuleOutNoLine(t *testing.T) {
	pairs := 0
	for r := range rune(0x20000) {
		if _, isStable := foldRune(r); isStable {
			continue
		}
		pairs++
		word, partner := "πρωτε"+string(r)+"νη", "πρωτε"+string(unicode.SimpleFold(r))+"νη"
		for _, b := range []Block{filterOfLines(word), filterOfLines(partner)} {
			require.True(t, b.MayContain([]Predicate{{Text(word, false)}}), "%U", r)
			require.True(t, b.MayContain([]Predicate{{Text(word, true)}}), "%U", r)
			require.False(t, b.MayContain([]Predicate{{Text("σφάλμα"+string(r), false)}}), "the other grams count")
		}

		// Without a mark, a vocabulary that lacks rare runs says nothing about a word.
		test := testFor(string(r)+"a"+string(r), false)
		require.Empty(t, test.byMark, "%U", r)
	}
	require.GreaterOrEqual(t, pairs, 2*58)
	require.Empty(t, RunsOf("\u1fd3", true), "its partner is too short for a run")
}
