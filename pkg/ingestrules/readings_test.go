package ingestrules

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

func TestErrorOfTheJournalIsNotDroppedAsInfo(t *testing.T) {
	for _, test := range []struct {
		search, line    string
		dropped, masked bool
	}{
		{"level<=info", "08:15:02 INFO sent to ", true, true},
		{"level<=info", "08:15:02 ERROR not sent to ", false, true},
		{"level:info", "GET /mail 502 3ms ", false, true},
		{"-level>=error", "08:15:02 ERROR not sent to ", false, false},
		{"level>=error", "08:15:02 ERROR not sent to ", true, true},
		{"user:ann", "08:15:02 ERROR user=ann not sent to ", true, true},
	} {
		e := wire.PushEntry{
			Line:     []byte(test.line + secret),
			Metadata: []model.Pair{{Name: "detected_level", Value: "info"}},
		}
		dropped, masked := outcome(t, test.search, map[string]string{"unit": "shop.service", "level": "info"}, e)
		assert.Equal(t, [2]bool{test.dropped, test.masked}, [2]bool{dropped, masked}, "%s: %s", test.search, test.line)
	}
}

func TestTermOnTheHostOfAPushedFile(t *testing.T) {
	const plain, access = "DEBUG sent to ", "level=debug host=shop.example user="
	for _, test := range []struct {
		search, line    string
		dropped, masked bool
	}{
		{"host:pay-1", plain, false, true},
		{"host:pay-*", access, false, true},
		{"-host:pay-1 level<=debug", plain, false, true},
		{"-host:pay-1 level<=debug", access, false, true},
		{"host:web-1", plain, false, false},
		{"-host:web-1 level<=debug", plain, true, true},
		{"host:shop.example", access, true, true},
		{"-host:shop.example", access, false, false},
		{"pushed_from:pay-1", plain, true, true},
	} {
		e := wire.PushEntry{Line: []byte(test.line + secret)}
		dropped, masked := outcome(t, test.search, map[string]string{"pushed_from": "pay-1"}, e)
		assert.Equal(t, [2]bool{test.dropped, test.masked}, [2]bool{dropped, masked}, "%s: %s", test.search, test.line)
	}
}
