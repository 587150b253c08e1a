package cli

import "flag"

// QuietVar defines the flags -quiet and -q.
func QuietVar(set *flag.FlagSet, quiet *bool) {
	set.BoolVar(quiet, "quiet", false, "suppress notes; write only results, warnings and errors")
	set.BoolVar(quiet, "q", false, "short for -quiet")
}
