package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGenericFieldsInBothForms(t *testing.T) {
	for text, want := range map[string]map[string][]string{
		`{fields: {order: [id, order_id]}}`: {"order": {"id", "order_id"}},
		`{order: [id, order_id]}`:           {"order": {"id", "order_id"}},
		`{fields: [id]}`:                    {"fields": {"id"}},
		`{fields: {fields: [id]}}`:          {"fields": {"id"}},
		`{fields: {}}`:                      {},
		`{fields: }`:                        {},
	} {
		setup, err := loadText(t, "limits_config: {discover_generic_fields: "+text+"}")
		require.NoError(t, err, text)
		require.Equal(t, want, setup.Config.Limits.DiscoverGenericFields, text)
	}
}
