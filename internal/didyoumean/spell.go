package didyoumean

import "strings"

// maxWord bounds the words that are compared, for the cost is the product of their lengths.
const maxWord = 200

// Nearest returns the candidate that is most like a word, whatever the case of its letters, or "" if none is near. The
// first of several equal ones wins.
func Nearest(word string, candidates ...string) string {
	word = strings.ToLower(word)
	best, bestDistance := "", max(1, len(word)/3)+1
	for _, c := range candidates {
		if d := distance(word, strings.ToLower(c), bestDistance); d < bestDistance {
			best, bestDistance = c, d
		}
	}
	return best
}

// distance counts the insertions, deletions, replacements and swaps of neighbours that make a into b. It returns limit
// where there are more, as far as the lengths tell.
func distance(a, b string, limit int) int {
	if max(len(a)-len(b), len(b)-len(a)) >= limit || len(a) > maxWord {
		return limit
	}
	before, prev, cur := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range prev {
		prev[j] = j
	}
	for i := 1; i <= len(a); i++ {
		cur[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			cur[j] = min(prev[j]+1, cur[j-1]+1, prev[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				cur[j] = min(cur[j], before[j-2]+1)
			}
		}
		before, prev, cur = prev, cur, before
	}
	return prev[len(b)]
}

// HintPrefix begins a Hint. The web page finds the word after it, and offers to put that word into the query.
const HintPrefix = "did you mean "

// Hint proposes a word in place of the one at the position of a syntax error.
func Hint(word string) string { return HintPrefix + word + "?" }
