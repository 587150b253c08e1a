package config

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/backoff"
	"logstore/internal/blocks"
	"logstore/pkg/limits"
)

// Runtime periodically reloads the runtime file, and updates the overrides of single tenants. If the file is invalid or
// missing, the last valid one stays in effect.
type Runtime struct {
	cfg       RuntimeFile
	defaults  limits.Limits
	overrides *limits.Overrides
	log       *slog.Logger
	metrics   *runtimeMetrics
	// warnings returns the probable mistakes in overrides.
	warnings func(map[string]limits.Limits) []string

	// last has the texts of the last loaded files. Only Load and Run use it, and Run begins after Load.
	last [][]byte
	// noEffect has their keys without effect.
	noEffect []string
}

// NewRuntime returns a Runtime. Call Load once before the store starts, and then Run.
func NewRuntime(c *Config, overrides *limits.Overrides, log *slog.Logger, reg prometheus.Registerer) *Runtime {
	return &Runtime{
		cfg: c.RuntimeConfig, defaults: c.Limits.Limits, overrides: overrides, log: log, metrics: newRuntimeMetrics(reg),
		warnings: c.OverrideWarnings,
	}
}

// Load reads the file and updates the overrides. Without a file it does nothing.
func (r *Runtime) Load() error {
	if r.cfg.File == "" {
		return nil
	}
	err := r.load()
	if err != nil {
		r.metrics.successful.Set(0)
		return fmt.Errorf("cannot load runtime configuration: %w", err)
	}
	r.metrics.successful.Set(1)
	return nil
}

// Run reloads the file each period until the context ends.
func (r *Runtime) Run(ctx context.Context) error {
	if r.cfg.File == "" {
		<-ctx.Done()
		return nil
	}
	ticker := time.NewTicker(r.cfg.Period)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			if !r.stable(ctx) {
				continue
			}
			if err := r.Load(); err != nil {
				r.log.Error("runtime configuration not reloaded, keeping the last valid one", "err", err)
			}
		}
	}
}

// settleTime is how long a changed file must stay unchanged before it is loaded: it may still be being written.
const settleTime = 500 * time.Millisecond

// stable reports whether the files are not being written. If they are, they are read again in the next period.
func (r *Runtime) stable(ctx context.Context) bool {
	_, texts, err := r.cfg.read()
	if err != nil || slices.EqualFunc(texts, r.last, bytes.Equal) {
		return true // Load returns the error, if any
	}
	if backoff.Sleep(ctx, min(settleTime, r.cfg.Period)) != nil {
		return false
	}
	_, again, err := r.cfg.read()
	return err == nil && slices.EqualFunc(texts, again, bytes.Equal)
}

// read returns the names and the texts of the files.
func (f RuntimeFile) read() (files []string, texts [][]byte, err error) {
	files = blocks.ParseList(f.File)
	texts = make([][]byte, len(files))
	for i, file := range files {
		if texts[i], err = os.ReadFile(file); err != nil {
			return nil, nil, err
		}
	}
	return files, texts, nil
}

// Overrides returns the limits of all tenants, with the runtime file as it is now.
func (c *Config) Overrides() (*limits.Overrides, error) {
	tenants, err := c.ReadOverrides()
	if err != nil {
		return nil, err
	}
	overrides, err := limits.New(c.Limits.Limits)
	if err != nil {
		return nil, err
	}
	if err := overrides.Reload(tenants); err != nil {
		return nil, err
	}
	return overrides, nil
}

// ReadOverrides returns the limits of the tenants in the runtime file, none without a file.
func (c *Config) ReadOverrides() (map[string]limits.Limits, error) {
	tenants, _, err := c.CheckOverrides()
	return tenants, err
}

// CheckOverrides is ReadOverrides with warnings of probable mistakes and of keys without effect.
func (c *Config) CheckOverrides() (tenants map[string]limits.Limits, warnings []string, err error) {
	files, texts, err := c.RuntimeConfig.read()
	if err != nil {
		return nil, nil, err
	}
	tenants, noEffect, err := readTenants(files, texts, c.Limits.Limits)
	warnings = c.OverrideWarnings(tenants)
	for _, path := range noEffect {
		warnings = append(warnings, path+" in the runtime file has no effect")
	}
	return tenants, warnings, err
}

// readTenants returns the limits of tenants and the keys without effect. Later files override earlier ones.
func readTenants(files []string, texts [][]byte, defaults limits.Limits) (map[string]limits.Limits, []string, error) {
	tenants := map[string]limits.Limits{}
	var noEffect []string
	for i, file := range files {
		ignored, err := readOverrides(file, texts[i], defaults, tenants)
		if err != nil {
			return nil, nil, err
		}
		noEffect = append(noEffect, ignored...)
	}
	return tenants, noEffect, nil
}

func (r *Runtime) load() error {
	files, texts, err := r.cfg.read()
	if err != nil {
		return err
	}
	if r.last != nil && slices.EqualFunc(texts, r.last, bytes.Equal) {
		return nil
	}
	tenants, noEffect, err := readTenants(files, texts, r.defaults)
	if err != nil {
		return err
	}
	before := len(r.overrides.Tenants())
	if err := r.overrides.Reload(tenants); err != nil {
		return err
	}
	if before > 0 && len(tenants) == 0 {
		r.log.Warn("runtime configuration has no overrides any more", "files", r.cfg.File, "before", before)
	}
	r.last = texts
	r.log.Info("runtime configuration loaded", "files", r.cfg.File, "tenants", len(tenants))
	for _, warning := range r.warnings(tenants) {
		r.log.Warn("runtime configuration has a probable mistake", "warning", warning)
	}
	if len(noEffect) > 0 && !slices.Equal(noEffect, r.noEffect) {
		r.log.Warn("runtime configuration keys have no effect", "keys", abridgeKeys(noEffect))
	}
	r.noEffect = noEffect
	return nil
}

// abridgeKeys joins the paths of keys for the log. Thousands of tenants may have the same key, so it names only a few.
func abridgeKeys(paths []string) string {
	const pathsPerKey = 10
	var named []string
	counts := map[string]int{}
	for _, path := range paths {
		name := path[strings.LastIndexByte(path, '.')+1:]
		if counts[name]++; counts[name] <= pathsPerKey {
			named = append(named, path)
		}
	}
	if more := len(paths) - len(named); more > 0 {
		named = append(named, fmt.Sprintf("and %d more (run logstore config check to list them)", more))
	}
	return strings.Join(named, ", ")
}

// overridesFile is the runtime file. Each tenant's limits begin as the defaults.
type overridesFile struct {
	Overrides map[string]tenantLimits `loki:"overrides"`
}

// tenantLimits are the limits of a tenant in the file. The decoder initialises them with the defaults.
type tenantLimits struct {
	limits.Limits
}

// runtimeKeys are the keys of a runtime file that have no effect.
var runtimeKeys = &key{all: []string{"configs", "multi_kv_config"}}

// readOverrides adds the overrides of one file to those of the files before it and returns the keys without effect.
func readOverrides(file string, text []byte, defaults limits.Limits, tenants map[string]limits.Limits) ([]string, error) {
	d := newDecoder(file)
	d.start = func(path string, element reflect.Value) {
		l, ok := element.Interface().(*tenantLimits)
		if !ok {
			return
		}
		l.Limits = defaults
		if before, ok := tenants[strings.TrimPrefix(path, "overrides.")]; ok {
			l.Limits = before
		}
	}
	var out overridesFile
	d.document(text, reflect.ValueOf(&out).Elem(), runtimeKeys)
	if err := mainFile(d.errs); err != nil {
		return nil, err
	}
	add := collect(&d.errs, &positions{file: file, set: d.set})
	for tenant, l := range out.Overrides {
		noteGivenLimits(&l.Limits, "overrides."+tenant+".", d.set)
		tenants[tenant] = l.Limits
		if len(d.errs) > 0 {
			continue
		}
		for _, err := range limitMistakes(&l.Limits) {
			k, message, _ := strings.Cut(err.Error(), ": ")
			add("overrides."+tenant+"."+k, "%s", message)
		}
	}
	if len(d.errs) > 0 {
		return nil, d.errs.Sorted()
	}
	for path := range d.leaves {
		if out.isUnread(path, d.texts[path]) {
			d.noEffect = append(d.noEffect, path)
		}
	}
	slices.Sort(d.noEffect)
	if d.trailing != nil {
		d.noEffect = append(d.noEffect, "the text after the syntax error at "+d.trailing.At.String())
	}
	return d.noEffect, nil
}

// isUnread reports whether a path names a tenant's limit that would have no effect in the main file either.
func (f *overridesFile) isUnread(path, text string) bool {
	// The name of a tenant may have dots.
	for block := parentOf(path); block != ""; block = parentOf(block) {
		if _, isTenant := f.Overrides[strings.TrimPrefix(block, "overrides.")]; isTenant {
			limit := "limits_config" + path[len(block):]
			if same, ok := sameKeys[parentOf(limit)]; ok { // The limit overrides a key of the ruler.
				limit = same + limit[len(parentOf(limit)):]
			}
			// The built-in value of a limit depends on no other key.
			return WithoutEffect(limit) && !new(Config).happensAnyway(limit, text)
		}
	}
	return false
}

// noteGivenLimits notes which limits of metadata are among the keys that were set below a prefix.
func noteGivenLimits(l *limits.Limits, prefix string, set map[string]position) {
	if _, ok := set[prefix+"max_structured_metadata_size"]; ok {
		l.MetadataSizeGiven = true
	}
	if _, ok := set[prefix+"max_structured_metadata_entries_count"]; ok {
		l.MetadataCountGiven = true
	}
}

// mainFile returns an error if the unknown keys of a runtime file are blocks of the main configuration file.
func mainFile(errs Errors) error {
	for _, f := range blocks.Fields(reflect.TypeFor[Config]()) {
		if i := slices.IndexFunc(errs, func(e *Error) bool { return e.Path == f.Name }); i >= 0 {
			return &Error{At: errs[i].At, Path: f.Name, Message: "this key belongs in the main configuration file: a " +
				"runtime file contains per-tenant limits, under overrides"}
		}
	}
	return nil
}
