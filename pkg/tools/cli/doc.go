// Package cli is the command line of the binary's tools. It has a tree of commands such as `logstore inspect chunk KEY`.
// Help, exit codes, progress, tables and JSON are alike in all commands. Shell completion is generated from the tree.
//
// Terms:
//
//   - Command: a node of the tree. A leaf has Run; a group has Sub. Flags look like those of the store (-config.file=x
//     or --config.file x). The standard library parses them. They may stand before or after the arguments.
//   - IO: where a command reads and writes. Only results go to Stdout. Progress, notes and errors go to Stderr.
//   - Exit codes: 0, it is done and nothing is wrong. 1, it could not be done. 2, the command line or the configuration
//     is bad. 3, it is done and something wrong was found (an error that wraps ErrFindings).
//
// To add a command, add its node to the tree in cmd/logstore. Help and completion follow from the tree.
package cli
