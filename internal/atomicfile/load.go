package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"syscall"
)

// DamagedSuffix ends the name of a quarantined file.
const DamagedSuffix = ".damaged"

// Load reads a helper file: one whose content can be rebuilt, so that it must never stop the process. It reports
// whether there is a file that parse accepted. A file that cannot be read, or that parse refuses, is quarantined and
// logged. So it is logged once, and the caller writes a new one.
func Load(path string, log *slog.Logger, parse func(text []byte) error) bool {
	text, err := os.ReadFile(path) //nolint:gosec // a file of the caller's own
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false
	case errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE): // the file itself may be valid
		log.Warn("cannot read file, continuing without it", "path", path, "err", err)
		return false
	case err == nil:
		err = parse(text)
	}
	if err == nil {
		return true
	}
	to, failed := Quarantine(path)
	if failed != nil {
		log.Warn("corrupt file could not be quarantined, continuing without it", "path", path, "err", errors.Join(err, failed))
		return false
	}
	log.Warn("corrupt file quarantined, it will be rebuilt", "path", path, "quarantine", to, "err", err)
	return false
}

// Quarantine moves a damaged file to the quarantine, for a person to look at, and returns its new path. An earlier file in
// quarantine is replaced.
func Quarantine(path string) (to string, err error) {
	to = path + DamagedSuffix
	_ = os.Remove(to) // a rename does not replace everything
	if err := os.Rename(path, to); err != nil {
		return "", fmt.Errorf("cannot quarantine %s: %w", path, err)
	}
	return to, nil
}
