package config

import (
	_ "embed"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"logstore/internal/blocks"
)

//go:embed flags.txt
var flagsText string

// flagDefs are the flags of keys, in the order of flags.txt.
var flagDefs = sync.OnceValue(func() []flagDef {
	defs, err := parseFlagDefs(spellOut(flagsText))
	if err != nil {
		panic("BUG: flags.txt: " + err.Error())
	}
	c := Default()
	for i := range defs {
		v, _ := blocks.Lookup(reflect.ValueOf(&c).Elem(), defs[i].key)
		if defs[i].kind = v.Kind(); v.Kind() == reflect.Pointer {
			defs[i].kind = v.Type().Elem().Kind()
		}
	}
	return defs
})

func parseFlagDefs(text string) ([]flagDef, error) {
	var defs []flagDef
	blocks := map[string][]flagDef{}
	block, group := "", ""
	for number, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || line[0] == '#':
		case line[0] == '[':
			group = strings.Trim(line, "[]")
		case words[0] == "define":
			block = words[1]
		case words[0] == "end":
			block = ""
		case words[0] == "use":
			flagPrefix := ""
			if len(words) > 3 {
				flagPrefix = words[3]
			}
			if len(blocks[words[1]]) == 0 {
				return nil, fmt.Errorf("line %d of the built-in flag help names an unknown configuration block %s",
					number+1, words[1])
			}
			for _, def := range blocks[words[1]] {
				def.key, def.group = words[2]+def.key, group
				def.flags = slices.Clone(def.flags)
				for i, name := range def.flags {
					def.flags[i] = flagPrefix + name
				}
				defs = append(defs, def)
			}
		case len(words) < 3:
			return nil, fmt.Errorf("line %d of the built-in flag help needs a key, a flag name and a help text",
				number+1)
		default:
			def := flagDef{key: words[0], flags: strings.Split(words[1], ","), help: strings.Join(words[2:], " "), group: group}
			if block != "" {
				blocks[block] = append(blocks[block], def)
			} else {
				defs = append(defs, def)
			}
		}
	}
	return defs, nil
}
