package config

import (
	"fmt"
	"os"
	"reflect"
	"time"

	"logstore/pkg/ingestrules"
)

// IngestRules is `logstore.ingest_rules`: the rules that drop and mask pushed lines.
type IngestRules struct {
	// File has the rules; empty: there are none.
	File string `loki:"file"`
	// ReloadPeriod is how often the file is read again. SIGHUP triggers a reload at once.
	ReloadPeriod time.Duration `loki:"reload_period,positive" default:"10s"`
}

// Source returns the source of the rules.
func (r IngestRules) Source() ingestrules.Source {
	return ingestrules.Source{
		File:   r.File,
		Parse:  func(text []byte) (*ingestrules.Set, error) { return parseIngestRules(r.File, text) },
		Period: r.ReloadPeriod,
	}
}

// Read returns the rules of the file, or nil if no file is configured.
func (r IngestRules) Read() (*ingestrules.Set, error) {
	if r.File == "" {
		return nil, nil
	}
	text, err := os.ReadFile(r.File)
	if err != nil {
		return nil, err
	}
	return parseIngestRules(r.File, text)
}

func parseIngestRules(file string, text []byte) (*ingestrules.Set, error) {
	d := newDecoder(file)
	var out struct {
		Rules []ingestrules.Rule `loki:"rules"`
	}
	d.document(text, reflect.ValueOf(&out).Elem(), nil)
	add := collect(&d.errs, &positions{file: file, set: d.set})
	if _, ok := d.set["rules"]; !ok && len(d.errs) == 0 {
		// A file is empty for a moment while it is rewritten, and that must not turn the masks off.
		add("rules", "the key is missing: for a file without rules, write rules: []")
	}
	var warnings []string
	for i, r := range out.Rules {
		// Without its value, each of these keys would let the rule change more lines than was meant.
		for key, empty := range map[string]bool{"tenants": r.Tenants == nil, "keep": r.Keep == nil} {
			path := fmt.Sprintf("rules[%d].%s", i, key)
			if _, ok := d.set[path]; ok && empty {
				add(path, "the key has no value: give it one, or remove the key")
			}
		}
		if r.Regex == nil {
			continue
		}

		path := fmt.Sprintf("rules[%d].regex", i)
		written := newWrittenRegex(*r.Regex, d.set[path].style)
		*r.Regex = written.text
		if doubt := written.doubt(text); doubt != "" {
			warnings = append(warnings, fmt.Sprintf("%s: %s: in rule %s: %s", d.set[path], path, quote(r.Name), doubt))
		}
	}
	set, mistakes := ingestrules.Compile(out.Rules)
	for _, m := range mistakes {
		add(fmt.Sprintf("rules[%d].%s", m.Index, m.Key), "%v", m.Err)
	}
	if len(d.errs) == 0 {
		set.Warnings = warnings
		return set, nil
	}
	for _, e := range d.errs {
		var i int
		if _, err := fmt.Sscanf(e.Path, "rules[%d]", &i); err == nil && i < len(out.Rules) && out.Rules[i].Name != "" {
			e.Message = fmt.Sprintf("in rule %s: %s", quote(out.Rules[i].Name), e.Message)
		}
	}
	return nil, d.errs.Sorted()
}
