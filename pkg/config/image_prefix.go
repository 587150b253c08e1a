package config

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"logstore/internal/imageargs"
	"logstore/pkg/store/memberdir"
)

// imageDataDir is the volume and the working directory of the image. Tests replace it.
var imageDataDir = imageargs.DataDir

var keyOfPath = regexp.MustCompile(`(dir|directory|path|location)$`)

// chooseImagePrefix keeps the data of the image in one place, with and without arguments. The default prefix stays if
// it has files, is a volume of its own, or contains a configured path, whose files would undo the choice at the next
// start. It precedes run, and is no part of Defaults. texts has the values of the keys that were set.
func (d deriver) chooseImagePrefix(texts map[string]string) {
	nested := filepath.Join(imageDataDir, "data")
	if !imageargs.InImage() || d.isSet("common.path_prefix") || realPath(d.c.Common.PathPrefix) != nested {
		return
	}
	for key, text := range texts {
		if keyOfPath.MatchString(key) && strings.HasPrefix(realPath(text)+"/", nested+"/") {
			return
		}
	}
	files, err := os.ReadDir(nested)
	if len(files) == 0 && (err == nil || os.IsNotExist(err)) && !imageargs.IsMounted(nested) {
		d.c.Common.PathPrefix, d.c.choseImagePrefix = imageDataDir, true
	}
}

// otherImageStore returns a warning if the volume of the image has a store in the place that is not used.
func (c *Config) otherImageStore() []string {
	nested := filepath.Join(imageDataDir, "data")
	other := map[string]string{imageDataDir: nested, nested: imageDataDir}[realPath(c.Common.PathPrefix)]
	dir := memberdir.Dir{Prefix: other}
	if !imageargs.InImage() || other == "" || !dir.HasSchema() && !dir.HasDefaultChunks() {
		return nil
	}
	cure := map[string]string{
		imageDataDir: "with -common.path-prefix=" + imageDataDir,
		nested:       "with a configuration file that sets no common.path_prefix",
	}
	return []string{fmt.Sprintf("%s holds another store, whose lines are not shown: to read them, start the image %s",
		other, cure[other])}
}
