package logfile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// journalMetadata returns the metadata of an entry with some fields, which is the same in both forms of the journal.
func journalMetadata(t *testing.T, fields ...string) map[string]string {
	fields = append([]string{"__REALTIME_TIMESTAMP=1741940101000000"}, fields...)
	object := map[string]any{}
	for _, field := range fields {
		name, value, _ := strings.Cut(field, "=")
		if first, ok := object[name]; ok {
			object[name] = []any{first, value}
		} else {
			object[name] = value
		}
	}
	line, err := json.Marshal(object)
	require.NoError(t, err)

	var sets []map[string]string
	for _, text := range []string{strings.Join(fields, "\n"), string(line)} {
		r, err := NewReader(strings.NewReader(text+"\n"), Options{})
		require.NoError(t, err)
		e, err := r.Next()
		require.NoError(t, err)
		set := map[string]string{}
		for _, pair := range e.Metadata {
			set[pair.Name] = pair.Value
		}
		sets = append(sets, set)
	}
	require.Equal(t, sets[0], sets[1])
	return sets[0]
}

func TestJournalFields(t *testing.T) {
	for name, c := range map[string][2]string{
		"printed error":      {"_TRANSPORT=stdout PRIORITY=6 MESSAGE=level=error", "level:error"},
		"printed text":       {"_TRANSPORT=stdout PRIORITY=6 MESSAGE=a", "level:info"},
		"printed prefix":     {"_TRANSPORT=stdout PRIORITY=4 MESSAGE=level=info", "level:warn"},
		"printed word":       {"_TRANSPORT=stdout PRIORITY=6 MESSAGE=an,error", "level:error"},
		"chosen over a word": {"_TRANSPORT=journal PRIORITY=6 MESSAGE=an,error", "level:info"},
		"stated on stderr":   {"CONTAINER_NAME=c PRIORITY=3 MESSAGE=lvl=info", "container:c level:info stream:stderr"},
		"chosen priority":    {"_TRANSPORT=journal PRIORITY=6 MESSAGE=level=error", "level:error"},
		"container's stdout": {"CONTAINER_NAME=c PRIORITY=6 MESSAGE=lvl=warn", "container:c level:warn stream:stdout"},
		"container's stderr": {"CONTAINER_NAME=c PRIORITY=3 MESSAGE=a", "container:c stream:stderr"},
		"about a unit":       {"_SYSTEMD_UNIT=init.scope UNIT=a.service MESSAGE=a", "unit:a.service"},
		"about a user unit":  {"_SYSTEMD_USER_UNIT=init.scope USER_UNIT=a.service MESSAGE=a", "user_unit:a.service"},
		"own field UNIT":     {"_SYSTEMD_UNIT=a.service UNIT=kg MESSAGE=a", "field_unit:kg unit:a.service"},
		"claim of a user":    {"_UID=1000 COREDUMP_UNIT=a.service MESSAGE=a", "coredump_unit:a.service"},
		"core dump":          {"_UID=0 COREDUMP_UNIT=a.service COREDUMP_ENVIRON=KEY=1 MESSAGE=a", "unit:a.service"},
		"own fields":         {"ORDER_ID=7 TAG=a TAG=b HOST=h _CMDLINE=x MESSAGE=a", "field_host:h order_id:7 tag:a,b"},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, "map["+c[1]+"]", fmt.Sprint(journalMetadata(t, strings.Fields(c[0])...)))
		})
	}

	t.Run("within the store's default limits", func(t *testing.T) {
		fields := []string{"MESSAGE=a", "ORDER=7", "_SYSTEMD_UNIT=a.service"}
		for i := range 200 {
			fields = append(fields, fmt.Sprintf("F%d=%s", i, strings.Repeat("€", 5+i*i/10)))
		}
		set := journalMetadata(t, fields...)
		require.Subset(t, set, map[string]string{"order": "7", "unit": "a.service", "journal_truncated": "true"})
		require.Less(t, len(set), 128)
		require.Less(t, len(fmt.Sprint(set)), 64_000)
		require.True(t, utf8.ValidString(fmt.Sprint(set)))
	})
}
