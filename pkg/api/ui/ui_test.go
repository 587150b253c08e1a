package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// source is the directory of the page's source in the repository.
const source = "../../../ui"

// TestBuiltFromSource checks that the built files are those of the current source. The error has the command that builds them.
func TestBuiltFromSource(t *testing.T) {
	names := []string{"index.html", "lean-font.mjs", "package.json", "package-lock.json", "vite.config.ts"}
	err := filepath.WalkDir(filepath.Join(source, "src"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			rel, _ := filepath.Rel(source, path)
			names = append(names, filepath.ToSlash(rel))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	h := sha256.New()
	for _, name := range names {
		body, err := os.ReadFile(filepath.Join(source, name))
		if err != nil {
			t.Fatal(err)
		}
		h.Write([]byte(name + "\x00"))
		h.Write(body)
		h.Write([]byte{0})
	}
	want, err := dist.ReadFile("dist/" + sourceHashName)
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(h.Sum(nil)); got != strings.TrimSpace(string(want)) {
		t.Errorf("pkg/api/ui/dist was built of another source (%s, now %s): run make ui and commit both", bytes.TrimSpace(want), got)
	}
}

// The page must load over a slow connection: all of it, compressed, is below 365 kB, and the scripts that it needs for the
// first paint are below 352 kB. The editor and charts are loaded later.
func TestSize(t *testing.T) {
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	index, ok := files["index.html"]
	if !ok {
		t.Fatal("there is no index.html")
	}
	var out bytes.Buffer
	first := 0
	for name, f := range files {
		// The scripts of index.html import shared.js.
		if strings.HasSuffix(name, ".js") && bytes.Contains(index.Body, []byte(name)) || name == "assets/shared.js" {
			first += len(f.Body)
		}
		z, _ := gzip.NewWriterLevel(&out, gzip.BestCompression)
		z.Write(f.Body)
		z.Close()
	}
	if out.Len() > 365_000 {
		t.Errorf("the page has %d bytes compressed, over 365 kB", out.Len())
	}
	if first == 0 || first > 352_000 {
		t.Errorf("the first scripts have %d bytes, over 352 kB or none", first)
	}
}

// The page works without a network beyond its server: no file loads anything from another host.
func TestOffline(t *testing.T) {
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	for name, f := range files {
		for _, bad := range []string{`src="http`, `href="http`, `@import "http`, `url(http`, `from"http`, `import("http`} {
			if bytes.Contains(f.Body, []byte(bad)) {
				t.Errorf("%s asks another host: it has %s", name, bad)
			}
		}
	}
}
