package durations

import "strings"

// change is a class of intended differences from 0.13.0.
type change struct {
	reason string
	// covers reports whether a difference belongs to the class. It should test the new answer, too, and not only the
	// entry: otherwise it excuses any later change of that answer.
	covers func(d difference) bool
}

// changes lists all that is read differently than in 0.13.0. A change that an operator can notice also needs a step in
// docs/upgrade.md.
var changes = []change{
	{
		reason: "white space around a number is ignored",
		covers: func(d difference) bool {
			losesValue := d.probe.function != "" && d.now == none
			return d.hasWhiteSpace() && !losesValue
		},
	},
	{
		reason: "a request has the number of 0.12.0 again",
		covers: func(d difference) bool {
			isSameNumber := d.probe.function == `{{number "duration" .}}` && isNumber(d.now)
			return d.was == none && d.probe.function != "" && (d.now == d.in0120 || isSameNumber)
		},
	},
	{
		reason: "with a stated unit, the integer at the end of an access log is the duration, and drop rules keep it",
		covers: func(d difference) bool {
			isInteger := strings.Trim(d.value, "0123456789") == ""
			endsInInteger := d.logger.encoding == asValue && strings.HasPrefix(d.logger.format, combined) && isInteger
			return endsInInteger && d.statedUnit != "" && (!d.probe.drops || d.now == none)
		},
	},
	{
		reason: "a parser's copy of the field duration does not undo duration_field",
		covers: func(d difference) bool {
			hasOtherDuration := d.statedField != "duration" && (d.name == "duration" || d.secondName == "duration")
			return d.probe.parser != "" && d.statedField != "" && hasOtherDuration
		},
	},
}
