// Package cli tests the commands of the binary, and the checks of its configuration.
package cli
