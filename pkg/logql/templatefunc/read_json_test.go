package templatefunc

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzReadJSON compares readJSON with package json.
func FuzzReadJSON(f *testing.F) {
	for _, seed := range []string{
		`{"a":[1,12.50,-0.0,true,false,null,{},[]],"a":{"b":"\u00e9\ud800"},"c":123456789012345678}`, "\"\xff\"", ` 7 `,
		``, `[`, `[1,]`, `{"a"}`, `{"a":1`, `{1:2}`, `]`, `1 2`, `{} x`, strings.Repeat("[", 20000),
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := readJSON(text)
		require.Equal(t, json.Valid([]byte(text)), err == nil, "%v", err)
		var want any
		if json.Unmarshal([]byte(text), &want) == nil {
			require.Equal(t, want, withFloats(got))
		}
	})
}

func withFloats(v any) any {
	switch v := v.(type) {
	case number:
		return float64(v)
	case written:
		f, _ := strconv.ParseFloat(string(v), 64)
		return f
	case []any:
		for i := range v {
			v[i] = withFloats(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = withFloats(v[name])
		}
	}
	return v
}
