package main

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// sampleLines is the number of lines from which the texts of searches are chosen.
	sampleLines = 20_000
	// textsPerSearch is the number of texts of one kind, and so the largest number of repetitions of a first search.
	textsPerSearch = 5
)

// lineSample is a uniform sample of the lines of a corpus (reservoir sampling).
type lineSample struct {
	lines  [][]byte
	seen   int64
	random rng
}

func (s *lineSample) add(line []byte) {
	s.seen++
	if len(s.lines) < sampleLines {
		s.lines = append(s.lines, line)
	} else if i := s.random.intn(s.seen); i < sampleLines {
		s.lines[i] = line
	}
}

// searchKind is a kind of text that people search for. Each kind is a query.
type searchKind struct {
	name string
	// A text has this shape, and is in a share of the sampled lines between low and high. A text that is in one
	// sampled line is always rare enough.
	shape     *regexp.Regexp
	low, high float64
	// invent makes a text that is in no line. It is set in place of shape.
	invent func(*rng) string
}

var (
	wordShape = regexp.MustCompile(`^[A-Za-z]{6,}$`)
	idShape   = regexp.MustCompile(`^([0-9a-f]{16,64}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$`)
)

var searchKinds = []searchKind{
	{name: "search_id", shape: idShape},
	{name: "search_absent_id", invent: func(r *rng) string { return fmt.Sprintf("%016x%016x", r.next(), r.next()) }},
	{name: "search_number", shape: regexp.MustCompile(`^\d{12,15}$`)},
	{name: "search_address", shape: regexp.MustCompile(`^(\d{1,3}\.){3}\d{3}$`)},
	{name: "search_rare_word", shape: wordShape, high: 0.0002},
	{name: "search_word_1pct", shape: wordShape, low: 0.005, high: 0.02},
	{name: "search_word_10pct", shape: wordShape, low: 0.05, high: 0.2},
}

// chooseSearches returns up to textsPerSearch texts for each kind. LogQL searches substrings and LogsQL words, so a
// text is chosen only if it is a whole word wherever the sample has it.
func chooseSearches(lines [][]byte) map[string][]string {
	counts := countTerms(lines)
	terms := slices.Sorted(maps.Keys(counts))
	random := rng(1)
	for i := range terms {
		j := random.intn(int64(i + 1))
		terms[i], terms[j] = terms[j], terms[i]
	}
	all := bytes.Join(lines, []byte("\n"))
	chosen := map[string][]string{}
	for _, kind := range searchKinds {
		var texts []string
		for kind.invent != nil && len(texts) < textsPerSearch {
			texts = append(texts, kind.invent(&random))
		}
		low, high := kind.low*float64(len(lines)), max(kind.high*float64(len(lines)), 1)
		for _, term := range terms {
			if len(texts) == textsPerSearch {
				break
			}
			n := float64(counts[term])
			if n >= low && n <= high && kind.shape.MatchString(term) && onlyWhole(all, term) {
				texts = append(texts, term)
			}
		}
		chosen[kind.name] = texts
	}
	return chosen
}

// countTerms counts the lines that have each word, and each run of words that dots or hyphens join.
func countTerms(lines [][]byte) map[string]int {
	counts := map[string]int{}
	for _, line := range lines {
		terms := strings.FieldsFunc(string(line), func(c rune) bool { return !isWordChar(c) && c != '.' && c != '-' })
		for _, run := range terms {
			if strings.ContainsAny(run, ".-") {
				terms = append(terms, strings.FieldsFunc(run, func(c rune) bool { return !isWordChar(c) })...)
			}
		}
		slices.Sort(terms)
		for _, term := range slices.Compact(terms) {
			counts[term]++
		}
	}
	return counts
}

func isWordChar(c rune) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' || c >= 0x80
}

// onlyWhole reports whether no occurrence of the term in the text is a part of a longer word.
func onlyWhole(text []byte, term string) bool {
	for {
		before, after, found := bytes.Cut(text, []byte(term))
		if !found {
			return true
		}
		if len(before) > 0 && isWordChar(rune(before[len(before)-1])) || len(after) > 0 && isWordChar(rune(after[0])) {
			return false
		}
		text = after
	}
}

// searchQueries returns a count over all lines for each kind of text.
func searchQueries() []query {
	var all []query
	for _, kind := range searchKinds {
		all = append(all, query{
			name:      kind.name,
			group:     "search",
			content:   true,
			anyCorpus: true,
			texts:     kind.name,
			loki:      lInstant(`sum(count_over_time({ALL} |= "$text" [R]))`),
			vl:        vInstant(`"$text" | stats count() c`),
			vlFields:  vInstant(`*:"$text" | stats count() c`),
		})
	}
	return all
}

// pageQueries returns a count for each kind of word as the web page searches for it: in any case, and also in
// structured metadata. The other stores get their filters that ignore case.
func pageQueries() []query {
	var all []query
	for _, kind := range searchKinds {
		if kind.shape != wordShape {
			continue
		}
		all = append(all, query{
			name:      kind.name + "_page",
			group:     "page",
			content:   true,
			anyCorpus: true,
			texts:     kind.name,
			logstore:  lInstant(`sum(count_over_time({ALL} | __search__=~"? $text" [R]))`),
			loki:      lInstant(`sum(count_over_time({ALL} |~ "(?i)$text" [R]))`),
			vl:        vInstant(`i("$text") | stats count() c`),
			vlFields:  vInstant(`*:i("$text") | stats count() c`),
		})
	}
	return all
}
