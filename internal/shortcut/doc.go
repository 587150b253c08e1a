// Package shortcut lists the optimizations of queries, and counts how often each is taken in this process.
//
// A random test shows that an optimization changes no answer only if it reaches that optimization. So a package
// declares its shortcuts as variables, and counts them where they answer:
//
//	var byBounds = shortcut.New("chunk: answered by bounds")
//
//	byBounds.Taken(1)
//
// The model test (integration/model) reads Counts, and fails if a shortcut was never taken. It needs no list of its
// own, so it fails for a new shortcut until its histories reach that shortcut.
//
// The counts are no metrics: they have no stable names, and all stores of a process share them.
//
// A Switch turns a shortcut off, but only in a build with the tag shortcuts:
//
//	var idsFirstSwitch = shortcut.NewSwitch("ids-first")
//
//	if idsFirstSwitch.Off() {
//		return false
//	}
//
// The random comparisons then repeat some rounds with drawn switches, which shows that no answer depends on a shortcut
// or on a combination of them. bench/shortcuts.py measures what each one gains.
package shortcut
