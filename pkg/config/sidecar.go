package config

import (
	"fmt"
	"reflect"

	"logstore/internal/blocks"
)

// The block of skip indexes has two names. Components read only the block skip_index.
const (
	skipIndexBlock = "logstore.skip_index"
	sidecarBlock   = "logstore.sidecar"
)

// mergeSidecar copies the keys that were set under the old name sidecar to skip_index. A flag takes precedence over the
// file, whichever name each of them uses. Two different values in the file, or in two flags, are an error.
//
// Afterwards both blocks have the effective values, because programs read the old block from /config.
func (d *decoder) mergeSidecar(c *Config) {
	oldBlock := reflect.ValueOf(&c.Logstore.Sidecar).Elem()
	newBlock := reflect.ValueOf(&c.Logstore.SkipIndex).Elem()
	for _, field := range blocks.Fields(newBlock.Type()) {
		oldPath, newPath := joinPath(sidecarBlock, field.Name), joinPath(skipIndexBlock, field.Name)
		if !d.leaves[oldPath] {
			continue
		}
		oldValue, newValue := oldBlock.FieldByIndex(field.Index), newBlock.FieldByIndex(field.Index)
		oldIsFlag, newIsFlag := d.set[oldPath].flag != "", d.set[newPath].flag != ""
		switch {
		case !d.leaves[newPath], oldIsFlag && !newIsFlag:
			newValue.Set(oldValue)
			// Errors about the value name the key that the user wrote.
			delete(c.positions.set, newPath)
			c.positions.from[newPath] = oldPath
		case oldIsFlag == newIsFlag && !oldValue.Equal(newValue):
			d.errs.Add(&Error{
				At:   d.set[oldPath],
				Path: oldPath,
				Message: fmt.Sprintf("this is the old name of %s, which is set to a different value at %s: remove "+
					"one of them",
					newPath, d.set[newPath]),
			})
		}
	}
	c.Logstore.Sidecar = c.Logstore.SkipIndex
}
