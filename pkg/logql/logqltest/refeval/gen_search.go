package refeval

import (
	"fmt"
	"slices"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
)

// WithSearches returns a Random that puts a search behind half of its selectors.
func (r Random) WithSearches() Random {
	r.searches = true
	return r
}

// Search returns a stage with a search.
func (r Random) Search() string { return "| __search__=~`? " + r.search(r.IntN(3)) + "`" }

// search returns the text of a search with at most so many levels of operators.
func (r Random) search(depth int) string {
	if depth == 0 {
		return r.some(4, "-") + r.searchTerm()
	}
	left, right := r.search(r.IntN(depth)), r.search(r.IntN(depth))
	return r.of(left+" "+right, left+" "+right, r.some(3, "-")+"("+left+" OR "+right+")")
}

func (r Random) searchTerm() string {
	switch name := r.name(); r.IntN(8) {
	case 0, 1, 2:
		return r.of("error", "TIMEOUT", "three", `"disk full"`, "10.0.0.1", "GRÜN", "t1", "zzz", "acc*ted", "7")
	case 3, 4:
		return "level" + r.of(":error", ":error", ":warn", ":info", ":(error OR warn)",
			">=error", ">=error", ">warn", ">error", "<=warn", "<error", ":[info TO error}")
	case 5:
		return r.of("n>5", "n<=1", "status:5xx", "took>1s", "user:*", "user:t*", "service:a")
	default:
		if value := r.value(name); value != "" && name != "level" {
			return name + ":" + searchexpr.Quote(value)
		}
	}
	return "trace:t1"
}

// copiedLevels has, for each usual value of the label level, one that a shipper has copied from a line.
var copiedLevels = map[string]string{"error": "50", "warn": "40", "info": "30", "WARN": "4", "err": "E"}

// asArrays turns sorted metadata into arrays. The user also becomes a value of the name a_b.
func asArrays(metadata []model.Pair) []model.Pair {
	var parents []model.Pair
	for i, p := range metadata {
		if p.Name == "user" {
			parents = append(parents, model.Pair{Name: "a", Value: fmt.Sprintf(`[{"c":1},{"b":%q}]`, p.Value)})
		}
		if p.Name != "level" {
			metadata[i].Value = fmt.Sprintf(`[7,%q]`, p.Value)
		}
	}
	return slices.Concat(parents, metadata)
}
