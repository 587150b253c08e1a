package config

import (
	_ "embed"
	"flag"
	"fmt"
	"io"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"

	"logstore/internal/blocks"
)

//go:embed noeffectflags.txt
var noEffectFlagsText string

// commandLine has the parsed flags. Those of keys are kept as text until the file has been read.
type commandLine struct {
	files       []string
	expandEnv   bool
	verify      bool
	print       bool
	help        bool
	version     bool
	listTargets bool
	health      bool
	healthURL   string
	values      []flagValue
	noEffect    []string
}

// flagValue is a flag of a key with its text from the command line.
type flagValue struct {
	flag string
	def  flagDef
	text string
}

// parseFlags parses the command line. Each implemented key of the file has a flag, see flags.txt.
func parseFlags(args []string) (*commandLine, error) {
	cl := &commandLine{}
	set := flag.NewFlagSet("logstore", flag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.Usage = func() {}
	set.Func("config.file", "", func(text string) error {
		cl.files = blocks.ParseList(text)
		return nil
	})
	set.BoolVar(&cl.expandEnv, "config.expand-env", false, "")
	set.BoolVar(&cl.verify, "verify-config", false, "")
	set.BoolVar(&cl.print, "print-config-stderr", false, "")
	set.BoolVar(&cl.version, "version", false, "")
	set.BoolVar(&cl.listTargets, "list-targets", false, "")
	set.BoolVar(&cl.health, "health", false, "")
	set.StringVar(&cl.healthURL, "health.url", "", "")
	set.BoolVar(&cl.help, "help", false, "")
	set.BoolVar(&cl.help, "h", false, "")
	for _, def := range flagDefs() {
		define := set.Func
		if def.kind == reflect.Bool {
			define = set.BoolFunc
		}
		for _, name := range def.flags {
			define(name, "", func(text string) error {
				cl.values = append(cl.values, flagValue{flag: name, def: def, text: text})
				return nil
			})
		}
	}
	switch err := set.Parse(cl.known(set, args)); {
	case err != nil:
		return nil, explainFlag(err, set)
	case set.NArg() > 0:
		return nil, fmt.Errorf("unexpected argument %s: only flags are allowed, see -help", quote(set.Arg(0)))
	}
	return cl, nil
}

// noEffectFlags are patterns of Loki's flags that have no effect here.
var noEffectFlags = sync.OnceValue(func() []string { return slices.Collect(maps.Keys(texts(noEffectFlagsText))) })

func isIgnoredFlag(name string) bool {
	return isFlagOfIgnoredFeature(name) || slices.ContainsFunc(noEffectFlags(), func(pattern string) bool {
		is, _ := path.Match(pattern, name) // the patterns are valid
		return is
	})
}

// oldCompactor is the prefix of the compactor's flags in Loki 2.
const oldCompactor = "boltdb.shipper.compactor."

// known returns the arguments without the flags that have no effect, which it records in noEffect. It renames old flags.
func (cl *commandLine) known(set *flag.FlagSet, args []string) []string {
	var out []string
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(args[i], "-"), "-"), "=")
		f := set.Lookup(name)
		if rest, ok := strings.CutPrefix(name, oldCompactor); ok && set.Lookup("compactor."+rest) != nil {
			f = set.Lookup("compactor." + rest)
			args[i] = "-compactor." + args[i][strings.Index(args[i], oldCompactor)+len(oldCompactor):]
		}
		next := !hasValue && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-")
		if f == nil && strings.HasPrefix(args[i], "-") && isIgnoredFlag(name) {
			cl.noEffect = append(cl.noEffect, "-"+name)
			if next {
				i++ // its value
			}
			continue
		}
		out = append(out, args[i])
		if f == nil {
			continue
		}
		if b, ok := f.Value.(interface{ IsBoolFlag() bool }); next && (!ok || !b.IsBoolFlag()) {
			i++
			out = append(out, args[i])
		}
	}
	return out
}

// explainFlag adds the most similar flag to the error of an unknown one.
func explainFlag(err error, set *flag.FlagSet) error {
	name, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -")
	if !unknown {
		return err
	}
	names := map[string]bool{}
	set.VisitAll(func(f *flag.Flag) { names[f.Name] = true })
	if near := nearest(name, slices.Sorted(maps.Keys(names))); near != "" {
		return fmt.Errorf("unknown flag -%s, did you mean -%s?", name, near)
	}
	return fmt.Errorf("unknown flag -%s, see -help", name)
}

// apply sets the keys of the flags. A flag of a list may occur several times: the list has all values.
func (cl *commandLine) apply(c *Config, d *decoder) {
	d.noEffect = append(d.noEffect, cl.noEffect...)
	lists := map[string][]string{}
	for _, value := range cl.values {
		v, f := blocks.Lookup(reflect.ValueOf(c).Elem(), value.def.key)
		text := value.text
		if v.Kind() == reflect.Slice {
			lists[value.def.key] = append(lists[value.def.key], text)
			text = strings.Join(lists[value.def.key], ",")
		}
		at := position{flag: value.flag}
		d.set[value.def.key], d.leaves[value.def.key], d.texts[value.def.key] = at, true, text
		err := unsupported(value.def.key, text)
		if err == nil {
			e := reflect.New(v.Type()).Elem()
			if err = blocks.Set(e, f, text); err == nil {
				v.Set(e)
				continue
			}
			shown := quote(blocks.Shown(text, blocks.Field{}))
			if f.Secret {
				shown = "this value"
			}
			err = fmt.Errorf("%s is not allowed, expected %w", shown, err)
		}
		d.errs = append(d.errs, &Error{At: at, Path: value.def.key, Message: err.Error()})
	}
}

// flagDef is a key with its flags and its description. Only the first flag is documented.
type flagDef struct {
	key   string
	flags []string
	help  string
	group string
	kind  reflect.Kind
}
