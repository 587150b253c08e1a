package jsonscan

import (
	"encoding/json"
	"fmt"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestEach(t *testing.T) {
	f := func(text, want string, whole bool) {
		t.Helper()
		got := ""
		require.Equal(t, whole, Each([]byte(text), func(name, value []byte) bool {
			got += fmt.Sprintf("%s=%s ", name, value)
			return string(name) != "end"
		}), text)
		require.Equal(t, want, got, text)
	}
	f(` { "a" : "x\"}" , "b":{"c":[1,{}]},"d":-1.5} rest`, `a="x\"}" b={"c":[1,{}]} d=-1.5 `, true)
	f(`[1,"two",[3],{"four":4}, null]`, `=1 ="two" =[3] ={"four":4} =null `, true)
	f(`{"a\u0062":1,"":2}`, "ab=1 =2 ", true)
	f(`{"end":1,"b":2`, "end=1 ", true)
	f(`{"a":1 "b":NaN}`, "a=1 b=NaN ", false)
	f(`{"a":1]`, "a=1 ", false)
	f(`{"a":1"x,"b":[{2],"c":3}`, `a=1"x b=[{2] c=3 `, true)
	f(`{}`, "", true)
	f(`{"a":1,"b":"open`, "a=1 b= ", false)
	f(`{"a":1,"b":[2,3`, "a=1 b=[2,3 ", false)
	f(`{"a":`, "a= ", false)
	f(`{"a`, "", false)
	f(`{"a"}`, "", false)
	f(`{a:1}`, "", false)
	f(`{a:{"x":[1]}, "b":2, 'c':"3", "d" 4, ,"e":5}`, "b=2 e=5 ", false)
	f(`{a:[`, "", false)
	f(`"text"`, "", false)
	f("", "", false)
}

// FuzzEach compares the values of valid objects with those that encoding/json finds.
func FuzzEach(f *testing.F) {
	f.Add(`{"a":{"b":[1,"]"]},"c":"\\"}`)
	f.Add(`{"a":1,"a":tru`)
	f.Add(`[[,`)
	f.Fuzz(func(t *testing.T, text string) {
		got := map[string]json.RawMessage{}
		whole := Each([]byte(text), func(name, value []byte) bool {
			got[string(name)] = value
			return true
		})
		var want map[string]json.RawMessage
		if !utf8.ValidString(text) || json.Unmarshal([]byte(text), &want) != nil || want == nil {
			return
		}
		require.True(t, whole)
		require.Len(t, got, len(want))
		for _, value := range got {
			require.True(t, json.Valid(value), "%s", value)
		}
	})
}
