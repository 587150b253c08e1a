// Package configtool is the command `logstore config`. Its subcommands are:
//
//   - check: explains a configuration file, and tests the stores, caches and Alertmanagers that it names. It also
//     says what the retention of the file would delete.
//   - diff: compares two files.
//   - convert: converts a file of any release of Loki into the recommended file for this store.
//   - reference: prints all keys and flags. This is docs/configuration.md.
//
// Package config interprets the keys. No output has secrets.
package configtool
