package durations

// change is a class of intended differences from 0.13.0.
type change struct {
	reason string
	// covers reports whether a difference belongs to the class. It should test the new answer, too, and not only the
	// entry: otherwise it excuses any later change of that answer.
	covers func(d difference) bool
}

// changes lists all that is read differently than in 0.13.0. A change that an operator can notice also needs a step in
// docs/upgrade.md.
var changes = []change{}
