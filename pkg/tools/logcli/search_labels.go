package logcli

import (
	"maps"
	"slices"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// searchedFields returns the names of the fields in the searches of a query.
func searchedFields(logQL string) (names []searchexpr.Name) {
	query, err := syntax.ParseLog(logQL)
	if err != nil {
		return nil
	}

	for _, term := range syntax.SearchedTerms(query.Stages) {
		if term.Kind == searchexpr.Field {
			names = append(names, term.Name)
		}
	}
	return names
}

// withFields returns the entries with the fields of their lines among their labels, as a parser of LogQL would add
// them. An entry whose labels have all of the searched names stays as it is.
func withFields(entries []client.Entry, searched []searchexpr.Name) []client.Entry {
	var reader logline.Reader
	entries = slices.Clone(entries)
	for i, e := range entries {
		if !slices.ContainsFunc(searched, func(name searchexpr.Name) bool { return e.Labels[name.Label] == "" }) {
			continue
		}

		all := map[string]string{}
		maps.Copy(all, e.Labels)
		add := func(f *logline.Field) bool {
			name := string(f.Name)
			if e.Labels[name] != "" {
				name += "_extracted"
			}
			if all[name] == "" && !f.InArray && !f.Object {
				all[name] = string(f.Value)
			}
			return true
		}

		line := []byte(e.Line)
		reader.Fields(line, func(f *logline.Field) bool { return f.Aside || add(f) })
		for _, name := range searched {
			if part := logline.PartNamed(name.Key); part != logline.NoPart {
				request, _ := reader.Request(line, part)
				add(&logline.Field{Name: []byte(name.Key), Value: request.Append(nil, part)})
			}
			reader.Values(line, name.Key, add)
		}
		maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
		entries[i].Labels = all
	}
	return entries
}
