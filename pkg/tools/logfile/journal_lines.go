package logfile

import (
	"bytes"
	"slices"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// addOfJournal adds an entry of the journal, since journald makes an entry of each line that a service prints.
//
// The journal is one source, so only lines that directly follow each other are joined. A position in the journal then
// lies between two entries.
func (j *joiner) addOfJournal(e *Entry) {
	if j.addToPartial(e) {
		return
	}
	line := j.newLine(e, 0, e.Time)
	line.ofJournal = true
	line.afterOtherSender = j.newest == nil || !hasSameSender(j.newest.Metadata, e.Metadata)
	if j.firstLines == nil {
		// A sender that passes several lines at once needs no help.
		line.endsEntry = bytes.IndexByte(e.Text, '\n') >= 0
		line.beginsEntry = line.endsEntry || !line.afterOtherSender && hasHigherPriority(e, &j.newest.Entry)
	}
	j.add(line)
	if e.partial && line.waitsIn != nil {
		j.partial = append(j.partial, line)
	}
}

// hasHigherPriority reports whether the sender has made an entry an error, but not the entry before it.
func hasHigherPriority(e, before *Entry) bool {
	if !priorityOf(e).IsError() || priorityOf(before).IsError() || logline.ApparentLevel(e.Text).IsError() {
		return false
	}
	return before.hasOwnPriority || !logline.ApparentLevel(before.Text).IsError()
}

func priorityOf(e *Entry) logline.Level {
	if i := slices.IndexFunc(e.Metadata, isLevel); i >= 0 {
		return logline.LevelOfName([]byte(e.Metadata[i].Value))
	}
	return logline.NoLevel
}

// settleLevel replaces the priority of a complete entry by its level. The store detects the level of an entry that has
// come without a priority.
func settleLevel(e *Entry) {
	priority := logline.Priority{Level: priorityOf(e), IsChosen: e.hasOwnPriority}
	if priority.Level == logline.NoLevel && !slices.Contains(e.Metadata, model.Pair{Name: "stream", Value: "stderr"}) {
		return
	}
	level := logline.DefaultDetector.OfCarried(e.Text, priority)
	if level != priority.Level && level != logline.Unknown {
		e.Metadata = slices.DeleteFunc(slices.Clone(e.Metadata), isLevel)
		e.Metadata = append(e.Metadata, model.Pair{Name: "level", Value: level.String()})
	}
}

func isLevel(p model.Pair) bool { return p.Name == "level" }

// hasSameSender reports whether two entries differ in no metadata but their levels.
func hasSameSender(a, b []model.Pair) bool {
	for {
		if len(a) > 0 && isLevel(a[0]) {
			a = a[1:]
		}
		if len(b) > 0 && isLevel(b[0]) {
			b = b[1:]
		}
		if len(a) == 0 || len(b) == 0 || a[0] != b[0] {
			return len(a) == 0 && len(b) == 0
		}
		a, b = a[1:], b[1:]
	}
}
