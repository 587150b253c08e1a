package componentconfig

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

// addresses returns the path of every key whose value is an address, with "[]" after lists and "{}" after maps.
func addresses(typ reflect.Type, path string) []string {
	switch typ.Kind() {
	case reflect.Pointer:
		return addresses(typ.Elem(), path)
	case reflect.Slice:
		return addresses(typ.Elem(), path+"[]")
	case reflect.Map:
		return addresses(typ.Elem(), path+"{}")
	case reflect.Struct:
	default:
		return nil
	}
	var out []string
	for i := range typ.NumField() {
		f := typ.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("loki"), ",")
		switch {
		case f.Anonymous:
			out = append(out, addresses(f.Type, path)...)
		case name == "" || name == "-":
		case slices.Contains(strings.Split(options, ","), "url"):
			out = append(out, path+"."+name)
		default:
			out = append(out, addresses(f.Type, path+"."+name)...)
		}
	}
	return out
}

// fileWith returns a file that sets one key.
func fileWith(path, value string) string {
	names := strings.Split(strings.TrimPrefix(path, "."), ".")
	text := `"` + value + `"`
	for _, name := range slices.Backward(names) {
		for {
			var found bool
			if name, found = strings.CutSuffix(name, "[]"); found {
				text = "[" + text + "]"
				continue
			}
			if name, found = strings.CutSuffix(name, "{}"); found {
				text = "{a: " + text + "}"
				continue
			}
			break
		}
		text = "{" + name + ": " + text + "}"
	}
	return text
}

// TestAddressesInErrors checks that errors about addresses contain no passwords and tokens, for every key with an address.
func TestAddressesInErrors(t *testing.T) {
	paths := addresses(reflect.TypeFor[config.Config](), "")
	require.Greater(t, len(paths), 30)
	refused := map[string]bool{}
	file := filepath.Join(t.TempDir(), "loki.yaml")
	for _, path := range paths {
		for _, address := range []string{
			"http://u:hush@h:1:2/?t=hush", "http://h/%zz?t=hush", "http://h:port/x?hush", "ftp://h/?t=hush#hush", "::?t=hush", "h:x/y?a=b&t=hush",
			"http://[::1/?t=hush", "http://h/\x7f?t=hush", "s3://k:hush@/?t=hush", "redis://h/x?t=hush",
		} {
			text := fileWith(path, strings.ReplaceAll(address, "\x7f", `\x7f`))
			require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
			setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
			if err == nil {
				_, err = Check(setup.Config, host)
			}
			if err != nil {
				refused[path] = true
				require.NotContains(t, err.Error(), "hush", text)
			}
		}
	}
	require.Greater(t, len(refused), len(paths)/4, "few of the addresses are looked at")
	t.Logf("%d keys with addresses, %d of them refused one", len(paths), len(refused))
}
