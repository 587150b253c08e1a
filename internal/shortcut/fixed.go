//go:build !shortcuts

package shortcut

// Switchable is set in a build with the tag shortcuts.
const Switchable = false
