package limits

import (
	"fmt"
	"reflect"
)

// Combine changes l into the limits of a query that also reads the tenant of other. l must be the caller's own copy,
// but may be a shallow one. The tag `tenants` of each field has the rule:
//
//   - min: the smaller number, where zero means no limit.
//   - max: the greater number.
//   - all: true if it is true for all tenants.
//   - concat: the items of all tenants.
//   - first: the value of the first tenant. It only tunes how the work is divided.
//   - each: not combined. The code that enforces the limit must look it up for each tenant, as a push does.
func (l *Limits) Combine(other *Limits) {
	into, from := reflect.ValueOf(l).Elem(), reflect.ValueOf(other).Elem()
	for _, field := range combinedFields {
		field.combine(into.Field(field.index), from.Field(field.index))
	}
}

type combinedField struct {
	index   int
	combine func(into, from reflect.Value)
}

var combinedFields = combinedFieldsOf(reflect.TypeFor[Limits]())

// combinedFieldsOf reads the tags of a struct. It panics on a field without a rule: with a default, a tenant could
// escape a new limit by querying together with another tenant.
func combinedFieldsOf(t reflect.Type) (fields []combinedField) {
	for i := range t.NumField() {
		field := t.Field(i)
		rule := field.Tag.Get("tenants")
		if !field.IsExported() || rule == "each" || rule == "first" {
			continue
		}
		combine := combinerOf(rule, field.Type.Kind())
		if combine == nil {
			panic(fmt.Sprintf("BUG: the limit %s needs a tag `tenants` that fits its type: see Combine", field.Name))
		}
		fields = append(fields, combinedField{index: i, combine: combine})
	}
	return fields
}

// combinerOf returns nil if a rule is unknown, or cannot be applied to values of a kind.
func combinerOf(rule string, kind reflect.Kind) func(into, from reflect.Value) {
	isNumber := kind == reflect.Int || kind == reflect.Int64 || kind == reflect.Float64
	switch {
	case rule == "min" && isNumber:
		return keepSmaller
	case rule == "max" && isNumber:
		return keepGreater
	case rule == "all" && kind == reflect.Bool:
		return func(into, from reflect.Value) { into.SetBool(into.Bool() && from.Bool()) }
	case rule == "concat" && kind == reflect.Slice:
		return concat
	}
	return nil
}

func keepSmaller(into, from reflect.Value) {
	if into.IsZero() || (!from.IsZero() && less(from, into)) {
		into.Set(from)
	}
}

func keepGreater(into, from reflect.Value) {
	if less(into, from) {
		into.Set(from)
	}
}

func less(a, b reflect.Value) bool {
	if a.CanFloat() {
		return a.Float() < b.Float()
	}
	return a.Int() < b.Int()
}

func concat(into, from reflect.Value) {
	into.SetCap(into.Len()) // The array is shared with the tenant's own limits, so the append must copy it.
	into.Set(reflect.AppendSlice(into, from))
}
