package templatefunc

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// sampleArguments has a valid value for each parameter of each function.
var sampleArguments = []any{"1618492542", "2006", "1s", "UTC", 2, time.Unix(1618492542, 0)}

// TestOnlyClockFuncsReadTheClock calls every function at two times. The results of a function that reads the clock
// unknown to ReadsClock would be cached, and stand still.
func TestOnlyClockFuncsReadTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before := resultsOfAllFuncs()
		time.Sleep(30*366*24*time.Hour + 1234*time.Hour + 567890123456*time.Nanosecond)
		for name, after := range resultsOfAllFuncs() {
			require.NotEmpty(t, after, "add valid arguments of %s to sampleArguments", name)
			changed := !slices.Equal(before[name], after)
			require.Equal(t, changed, ReadsClock("{{ "+name+" }}"), "whether %s belongs in clockFuncs", name)
		}
	})
	require.False(t, ReadsClock(`{{ .known | default "unknown" }}`))
}

func resultsOfAllFuncs() map[string][]string {
	results := map[string][]string{}
	for name, f := range templateFuncs(nil) {
		if bound, ok := templateFuncs(&Runner{regexps: &RegexpCache{}, budget: &Budget{}})[name]; ok {
			f = bound
		}
		results[name] = resultsOf(reflect.ValueOf(f), nil)
	}
	return results
}

// resultsOf completes the arguments of a function in all possible ways, and returns the results of the valid calls.
func resultsOf(f reflect.Value, args []reflect.Value) (results []string) {
	missing := f.Type().NumIn() - len(args)
	if missing == 0 {
		out := f.Call(args)
		if len(out) == 2 && !out[1].IsNil() {
			return nil
		}
		return []string{fmt.Sprint(out[0])}
	}

	parameter := f.Type().In(len(args))
	if missing == 1 && f.Type().IsVariadic() {
		parameter = parameter.Elem()
	}
	for _, sample := range sampleArguments {
		if v := reflect.ValueOf(sample); v.Type().AssignableTo(parameter) {
			results = append(results, resultsOf(f, append(args, v))...)
		}
	}
	return results
}
