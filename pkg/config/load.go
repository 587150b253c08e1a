package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"logstore/internal/blocks"
	"logstore/internal/textenc"
	"logstore/internal/yamlerr"
)

// Setup is the result of parsing a command line and a configuration file.
type Setup struct {
	// Config is complete and valid.
	Config *Config
	// File is the file that was read, or empty.
	File string
	// NoEffect are the keys and flags of Loki that were set and have no effect here, in ascending order.
	NoEffect []string
	// Warnings are sentences about valid settings that are probably mistakes. They do not include NoEffect.
	Warnings []string

	// What to do instead of running, or before it.
	Help        bool
	Version     bool
	ListTargets bool
	VerifyOnly  bool
	PrintConfig bool
	Health      bool
	HealthURL   string
}

// Load parses the command line (without the program's name) and the first configuration file that exists among those of
// -config.file. With -config.expand-env it replaces environment variables in the file. Flags have precedence over the file,
// and the file over the defaults. If the configuration is invalid, the error has the type Errors, with all mistakes.
func Load(args []string, env LookupEnv) (*Setup, error) {
	cl, err := parseFlags(args)
	if err != nil {
		return nil, err
	}
	setup := &Setup{
		Help: cl.help, Version: cl.version, ListTargets: cl.listTargets, VerifyOnly: cl.verify, PrintConfig: cl.print,
		Health: cl.health || cl.healthURL != "", HealthURL: cl.healthURL,
	}
	if setup.Help || setup.Version || setup.ListTargets || setup.Health {
		return setup, nil
	}
	var text []byte
	if setup.File, text, err = readFirst(cl.files); err != nil {
		return nil, err
	}
	if text, err = expanded(setup.File, text, cl.expandEnv, env); err != nil {
		return nil, err
	}
	if err := setup.build(text, cl); err != nil {
		return nil, err
	}
	setup.Config.positions.expandEnv = cl.expandEnv
	return setup, nil
}

// build builds the configuration from the text of the file and the flags.
func (s *Setup) build(text []byte, cl *commandLine) error {
	_, err := s.decode(text, cl.apply)
	return err
}

// decode decodes the text of the file, applies the functions later, such as flags, and completes and validates the result.
func (s *Setup) decode(text []byte, later ...func(c *Config, d *decoder)) (*decoder, error) {
	c := Default()
	if s.File != "" {
		// Loki's default. With false, the data of all tenants would be mixed.
		c.AuthEnabled = true
	} else {
		// Without a file, the store is being tried out, often with old logs.
		c.Limits.RejectOldSamples = false
	}
	d := newDecoder(s.File)
	d.document(text, reflect.ValueOf(&c).Elem(), knownKeys())
	for _, change := range later {
		change(&c, d)
	}
	c.positions = positions{file: s.File, set: d.set, leaves: d.leaves}
	if deletes, _ := blocks.ParseBool(d.texts["table_manager.retention_deletes_enabled"]); deletes {
		c.tableManagerRetention, _ = blocks.ParseDuration(d.texts["table_manager.retention_period"])
	}
	derived := newDeriver(&c)
	d.mergeSidecar(&c)
	derived.chooseImagePrefix(d.texts)
	derived.run()
	derived.chooseLoopback()
	ignoredBlocks := derived.chooseBlocks()
	c.validate(collect(&d.errs, &c.positions))
	if len(d.errs) > 0 {
		return d, d.errs.Sorted()
	}
	for path := range d.leaves {
		if WithoutEffect(path) && !c.happensAnyway(path, d.texts[path]) {
			d.noEffect = append(d.noEffect, path)
		}
	}
	slices.Sort(d.noEffect)
	s.Config = &c
	s.NoEffect = slices.Compact(d.noEffect)
	s.Warnings = slices.Concat(c.warnings(derived.isSet), ignoredBlocks, c.otherImageStore())
	if w := c.orphanedPeriods(); w != "" {
		s.Warnings = append(s.Warnings, w)
	}
	if d.trailing != nil {
		s.Warnings = append(s.Warnings, d.trailing.Error()+": the rest of the file is ignored")
	}
	if d.empty && s.File != "" {
		s.Warnings = append(s.Warnings, fmt.Sprintf("the configuration file %s is empty: using the defaults, with "+
			"data in %s", s.File, c.Common.PathPrefix))
	}
	return d, nil
}

// readFirst returns the name and the text of the first file that exists.
func readFirst(names []string) (string, []byte, error) {
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err == nil {
			return name, text, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return "", nil, fmt.Errorf("cannot read configuration: %w", err)
		}
	}
	if len(names) > 0 {
		return "", nil, fmt.Errorf("cannot read configuration: there is no file %s", strings.Join(names, " or "))
	}
	return "", nil, nil
}

// document decodes the single YAML document of a file into a struct.
func (d *decoder) document(text []byte, v reflect.Value, known *key) {
	text = textenc.Decode(text)
	d.documents(text, v, known)
	if p := textenc.Suspect(text); len(d.errs) > 0 && p != nil {
		d.errs = Errors{{At: position{file: d.file, line: p.Line, column: p.Column}, Message: p.Message}} // it causes the others
	}
}

func (d *decoder) documents(text []byte, v reflect.Value, known *key) {
	reader := yaml.NewDecoder(bytes.NewReader(text))
	var doc, second yaml.Node
	err := reader.Decode(&doc)
	if errors.Is(err, io.EOF) {
		d.empty = true
		return
	}
	if err != nil {
		d.errs = append(d.errs, d.syntaxError(text, err))
		return
	}
	switch err := reader.Decode(&second); {
	case err == nil:
		d.fail(&second, "", "a second YAML document begins here, only one is allowed")
	case !errors.Is(err, io.EOF):
		// This is no error, because stores that run with such a file must keep starting.
		d.trailing = d.syntaxError(text, err)
	}
	d.empty = isNull(doc.Content[0])
	d.block(d.resolve(doc.Content[0], 0), v, "", known)
}

// syntaxError converts an error of the YAML parser to an Error with its position.
func (d *decoder) syntaxError(text []byte, err error) *Error {
	line, message := yamlerr.Explain(text, err)
	return &Error{At: position{file: d.file, line: line, column: min(line, 1)}, Message: "bad YAML: " + message}
}
