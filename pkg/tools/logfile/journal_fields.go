package logfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// The bounds of an entry's own fields. By default a store rejects an entry with more than 128 pairs or 64 KB of
// metadata, and the message matters more than its fields.
const (
	maxOwnFields     = 100
	maxOwnFieldsSize = 32 << 10
)

// journalEntry has the fields of an entry of the journal, except for its message. See systemd.journal-fields(7).
// journald sets the fields that begin with an underscore. The others are the sender's own.
type journalEntry map[string]string

// keepsJournalField reports whether a field has a part in the metadata.
func keepsJournalField(name string) bool {
	switch name {
	case "_HOSTNAME", "_SYSTEMD_UNIT", "_SYSTEMD_USER_UNIT", "_PID", "_UID", "_TRANSPORT":
		return true
	case "SYSLOG_PID", "SYSLOG_TIMESTAMP", "SYSLOG_RAW",
		"CONTAINER_ID_FULL", "CONTAINER_LOG_EPOCH", "CONTAINER_LOG_ORDINAL",
		"CONTAINER_PARTIAL_ORDINAL", "CONTAINER_PARTIAL_LAST":
		return false // They repeat other fields, or the order of the entries.
	case "COREDUMP", "COREDUMP_ENVIRON", "COREDUMP_CMDLINE", "COREDUMP_OPEN_FDS", "OBJECT_CMDLINE":
		return false // The state of a process has its secrets.
	}
	return name != "" && name[0] != '_' && !strings.HasPrefix(name, "COREDUMP_PROC_")
}

// add adds a field. The values of a repeated field are joined with commas.
func (j journalEntry) add(name string, value []byte) {
	if len(value) == 0 || !keepsJournalField(name) {
		return
	}
	text := strings.ToValidUTF8(string(value[:min(len(value), maxOwnFieldsSize)]), "\uFFFD")
	switch before := j[name]; {
	case before == "":
		j[name] = text
	case before != text && len(before) < maxOwnFieldsSize:
		j[name] = before + "," + text
	}
}

// addJSON adds a field of journalctl's JSON, which writes the values of a repeated field as an array.
func (j journalEntry) addJSON(name string, value []byte) {
	if text, ok := jsonText(value); ok {
		j.add(name, text)
		return
	}
	var values []json.RawMessage
	_ = json.Unmarshal(value, &values) // journalctl writes no other types.
	for _, one := range values {
		text, _ := jsonText(one)
		j.add(name, text)
	}
}

// take removes a field and returns its value.
func (j journalEntry) take(name string) string {
	value := j[name]
	delete(j, name)
	return value
}

// describe consumes the fields, and completes an entry that has its message.
func (j journalEntry) describe(e *Entry) {
	e.Text = bytes.TrimSuffix(e.Text, []byte{'\n'}) // Podman keeps the end of each line.
	e.partial = j.take("CONTAINER_PARTIAL_MESSAGE") == "true"
	e.partialID = j.take("CONTAINER_PARTIAL_ID")
	e.hasOwnPriority = j["PRIORITY"] != "" && j.hasOwnPriority()
	e.Metadata = j.metadata()
}

// metadata consumes the fields, and returns the metadata of the entry.
func (j journalEntry) metadata() []model.Pair {
	level, stream := j.takePriority()
	unit, userUnit := j.takeUnits()
	var image string
	if j["CONTAINER_NAME"] != "" {
		image = j.take("IMAGE_NAME")
	}

	pairs := []model.Pair{
		{Name: "hostname", Value: j["_HOSTNAME"]},
		{Name: "unit", Value: unit},
		{Name: "user_unit", Value: userUnit},
		{Name: "container", Value: j.take("CONTAINER_NAME")},
		{Name: "image", Value: image},
		{Name: "stream", Value: stream},
		{Name: "identifier", Value: j.take("SYSLOG_IDENTIFIER")},
		{Name: "pid", Value: j["_PID"]},
		{Name: "level", Value: level},
	}
	pairs = append(pairs, j.ownFields(pairs)...)
	return slices.DeleteFunc(pairs, func(p model.Pair) bool { return p.Value == "" })
}

// hasOwnPriority reports whether the sender has chosen the priority.
func (j journalEntry) hasOwnPriority() bool {
	n, _ := strconv.Atoi(j["PRIORITY"])
	isPrinted := j["_TRANSPORT"] == "stdout"
	return logline.JournalPriority(logline.LevelOfSeverity(n), isPrinted, j["CONTAINER_NAME"] != "").IsChosen
}

// takePriority returns the name of the entry's priority, and the stream if a container has printed it. settleLevel
// makes a level of that priority once the entry is joined.
func (j journalEntry) takePriority() (level, stream string) {
	isChosen := j.hasOwnPriority()
	level = j.take("PRIORITY")
	if n, err := strconv.Atoi(level); err == nil {
		level = cmp.Or(logline.LevelOfSeverity(n).String(), level)
	}

	switch {
	case isChosen || j["CONTAINER_NAME"] == "":
		return level, ""
	case level == logline.Error.String():
		return "", "stderr"
	}
	return level, "stdout"
}

// takeUnits returns the units that the entry is about, or else those of its sender. As in journalctl --unit, only a
// service manager or a privileged process can speak for another unit.
func (j journalEntry) takeUnits() (unit, userUnit string) {
	const manager = "init.scope"
	unit, userUnit = j["_SYSTEMD_UNIT"], j["_SYSTEMD_USER_UNIT"]
	// The handler of a core dump runs as the user of the process that crashed.
	privileged := cmp.Or(j["_UID"], "0") == "0" || strings.HasPrefix(unit, "systemd-coredump@")
	systemManager := j["_PID"] == "1" || unit == manager
	userManager := cmp.Or(userUnit, manager) == manager && (unit == "" || strings.HasPrefix(unit, "user@"))

	if systemManager {
		unit = cmp.Or(j.take("UNIT"), unit)
	}
	if userManager {
		userUnit = cmp.Or(j.take("USER_UNIT"), userUnit)
	}
	if privileged {
		unit = cmp.Or(j.take("COREDUMP_UNIT"), j.take("OBJECT_SYSTEMD_UNIT"), unit)
		userUnit = cmp.Or(j.take("COREDUMP_USER_UNIT"), j.take("OBJECT_SYSTEMD_USER_UNIT"), userUnit)
	}
	return unit, userUnit
}

// ownFields returns the sender's remaining fields, in lower case. A name that a label or one of the reserved pairs has
// gets a prefix.
func (j journalEntry) ownFields(reserved []model.Pair) (own []model.Pair) {
	for name, value := range j {
		if name[0] == '_' {
			continue
		}
		name = strings.ToLower(name)
		isLabel := name == "host" || name == "service_name" || name == logline.DetectedLevel
		if isLabel || slices.ContainsFunc(reserved, func(p model.Pair) bool { return p.Name == name }) {
			name = "field_" + name
		}
		own = append(own, model.Pair{Name: name, Value: value})
	}

	// Short values come first, since people search for IDs.
	slices.SortFunc(own, func(a, b model.Pair) int {
		return cmp.Or(len(a.Value)-len(b.Value), strings.Compare(a.Name, b.Name))
	})
	room := maxOwnFieldsSize
	for i := range own {
		room -= len(own[i].Name)
		if value := own[i].Value; len(value) > room || i == maxOwnFields {
			if i < maxOwnFields && room > 0 {
				own[i].Value = strings.ToValidUTF8(value[:room], "")
				i++
			}
			return append(own[:i], model.Pair{Name: "journal_truncated", Value: "true"})
		}
		room -= len(own[i].Value)
	}
	return own
}
