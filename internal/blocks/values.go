package blocks

import (
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"logstore/internal/redact"
)

// FormatDuration writes a duration as Prometheus and Loki do: 1h30m, 1w, 30d1h, 0s.
func FormatDuration(d time.Duration) string {
	if d%time.Millisecond != 0 || d < 0 {
		return d.String()
	}
	return model.Duration(d).String()
}

// Shown returns the text of a value with its secrets redacted.
func Shown(text string, f Field) string {
	switch {
	case f.Secret && text != "":
		return redact.Hidden
	case f.URL, strings.Contains(text, "://"):
		return redact.URL(text)
	}
	return text
}

// Values returns the keys and values of a block for display: durations, times and sizes as text, secrets redacted. If base
// is another block of the type, keys with the same value there are omitted.
func Values(v, base reflect.Value) map[string]any { return valuesOf(v, base, Shown) }

// Plain returns the keys of a block that are set, including secrets. It is for code that has the same keys, not for display.
func Plain(v reflect.Value) map[string]any {
	return valuesOf(v, reflect.Zero(v.Type()), func(text string, _ Field) string { return text })
}

func valuesOf(v, base reflect.Value, text func(string, Field) string) map[string]any {
	values := map[string]any{}
	for _, f := range Fields(v.Type()) {
		field, other := v.FieldByIndex(f.Index), reflect.Value{}
		if base.IsValid() {
			if other = base.FieldByIndex(f.Index); reflect.DeepEqual(field.Interface(), other.Interface()) {
				continue
			}
		}
		switch {
		case IsBlock(field.Type()):
			values[f.Name] = valuesOf(field, other, text)
		case field.Kind() != reflect.Pointer || !field.IsNil():
			values[f.Name] = value(field, f, text)
		}
	}
	return values
}

func value(v reflect.Value, f Field, text func(string, Field) string) any {
	switch {
	case IsBlock(v.Type()):
		return valuesOf(v, reflect.Value{}, text)
	case v.Type() == durationType, v.Type() == timeType, f.Bytes:
		return Text(v, f)
	}
	switch v.Kind() {
	case reflect.String:
		return text(v.String(), f)
	case reflect.Pointer:
		return value(v.Elem(), f, text)
	case reflect.Map:
		values := map[string]any{}
		for entries := v.MapRange(); entries.Next(); {
			values[entries.Key().String()] = value(entries.Value(), f, text)
		}
		return values
	case reflect.Slice:
		values := make([]any, v.Len())
		for i := range values {
			values[i] = value(v.Index(i), f, text)
		}
		return values
	}
	return v.Interface()
}

// OutOfRange calls report for each number of a block that is negative, or that its tags do not allow. rule describes the
// allowed values; it is empty for a negative number. Lists and maps are not checked.
func OutOfRange(block reflect.Value, report func(path, text, rule string)) {
	for _, f := range Fields(block.Type()) {
		v := block.FieldByIndex(f.Index)
		n := 0.0
		switch {
		case IsBlock(v.Type()):
			OutOfRange(v, func(path, text, rule string) { report(f.Name+"."+path, text, rule) })
			continue
		case v.CanInt():
			n = float64(v.Int())
		case v.CanFloat():
			n = v.Float()
		default:
			continue
		}
		switch {
		case !(n >= 0):
			report(f.Name, Text(v, f), "")
		case f.positive && n == 0:
			report(f.Name, "0", "expected a value greater than 0")
		case f.most > 0 && n > f.most:
			report(f.Name, Text(v, f), "expected a value from 0 to "+strconv.FormatFloat(f.most, 'f', -1, 64))
		}
	}
}
