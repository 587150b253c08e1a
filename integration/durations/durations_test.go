package durations

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	record   = flag.String("record", "", "record the answers of $LOGSTORE_BIN as those of this `release`")
	against  = flag.String("against", "", "print all differences from this `release`")
	examples = flag.Int("examples", 2, "the number of examples for each class of differences")
)

// difference is an answer that differs from that of a release.
type difference struct {
	*entry
	probe probe
	was   string
	now   string
	// in0120 is the answer of 0.12.0.
	in0120 string
}

func TestPinnedDurations(t *testing.T) {
	t.Parallel()
	entries := generate()
	if *record != "" {
		writeRecord(t, *record, entries, answersOfBinary(t, entries))
		return
	}

	now := presentAnswers(t, entries)
	in0120 := readRecord(t, "0.12.0", entries)
	differencesFrom := func(release string) (found []difference) {
		for i, row := range readRecord(t, release, entries) {
			for column, was := range row {
				if was != now[i][column] && was != refused {
					found = append(found, difference{
						entry:  entries[i],
						probe:  probes[column],
						was:    was,
						now:    now[i][column],
						in0120: in0120[i][column],
					})
				}
			}
		}
		return found
	}
	if *against != "" {
		t.Logf("of %d entries:\n%s", len(entries), summary(differencesFrom(*against)))
		return
	}

	t.Run("changes are listed", func(t *testing.T) {
		all := differencesFrom("0.13.0")
		unlisted := slices.Clone(all)
		for _, c := range changes {
			if c.reason == "" || !slices.ContainsFunc(all, c.covers) {
				t.Errorf("the change %q needs a reason and a difference that it covers", c.reason)
			}
			before := len(unlisted)
			unlisted = slices.DeleteFunc(unlisted, c.covers)
			t.Logf("%d answers: %s", before-len(unlisted), c.reason)
		}
		if len(unlisted) > 0 {
			t.Errorf("answers differ from those of 0.13.0; restore them, or list them in changes_test.go:\n%s",
				summary(unlisted))
		}
	})

	t.Run("numbers remain", func(t *testing.T) {
		lost := slices.DeleteFunc(differencesFrom("0.12.0"), func(d difference) bool {
			// An entry without the field that it states has no duration. 0.12.0 did not know that label.
			return d.probe.function != bareNumber || !isNumber(d.was) || isNumber(d.now) || d.statedField != ""
		})
		if len(lost) > 0 {
			t.Errorf("rules that 0.12.0 stored have lost their samples:\n%s", summary(lost))
		}
	})
}

func isNumber(answer string) bool {
	_, err := strconv.ParseFloat(answer, 64)
	return err == nil
}

// kindOf returns what an answer has in common with similar ones.
func kindOf(answer string) string {
	switch {
	case answer == none:
		return "none"
	case isNumber(answer):
		return "a number"
	case strings.ContainsAny(answer, "0123456789"):
		return "a text"
	}
	return answer
}

// summary groups differences by their probe and the kinds of their answers. For each group it says which choices occur
// in the entries, and gives examples.
func summary(differences []difference) string {
	groups := map[string][]difference{}
	for _, d := range differences {
		class := fmt.Sprintf("%s: %s -> %s", d.probe, kindOf(d.was), kindOf(d.now))
		groups[class] = append(groups[class], d)
	}

	var text strings.Builder
	for _, class := range slices.Sorted(maps.Keys(groups)) {
		group := groups[class]
		fmt.Fprintf(&text, "%s (%d)\n", class, len(group))
		choices := func(title string, choice func(difference) string) {
			seen := map[string]bool{}
			for _, d := range group {
				seen[cmp.Or(choice(d), "-")] = true
			}
			const mostChoices = 8
			if len(seen) <= mostChoices {
				fmt.Fprintf(&text, "    %s: %s\n", title, strings.Join(slices.Sorted(maps.Keys(seen)), " "))
			}
		}
		choices("loggers", func(d difference) string { return d.logger.name })
		choices("names", func(d difference) string { return d.name })
		choices("values", func(d difference) string { return strconv.Quote(d.value) })
		choices("second field", func(d difference) string { return d.relation })
		shown := min(*examples, len(group))
		for i := range shown {
			d := group[i*len(group)/shown]
			fmt.Fprintf(&text, "    %s -> %s for %s\n", cmp.Or(d.was, "none"), cmp.Or(d.now, "none"), d.entry)
		}
	}
	return text.String()
}
