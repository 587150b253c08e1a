package blocks

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"

	"logstore/internal/bytesize"
)

// Field is a key of a block: a struct field with its parsed tags.
type Field struct {
	Name   string
	Index  []int    // for reflect.Value.FieldByIndex
	Bytes  bool     // an integer that is a size
	Date   bool     // a time that is a day
	Secret bool     // never shown
	URL    bool     // may have a user and a password
	Allow  []string // the values that a string may have; none: any
	Below  string   // a key below which the entries of a map may stand, too

	preset   string  // the tag `default`
	positive bool    // a number that is not zero
	most     float64 // the greatest number; 0: any
}

var fieldCache sync.Map // reflect.Type to []Field

// Fields returns the keys of a struct in their order, including those of embedded structs.
func Fields(t reflect.Type) []Field {
	if cached, ok := fieldCache.Load(t); ok {
		return cached.([]Field)
	}
	var fields []Field
	for i := range t.NumField() {
		sf := t.Field(i)
		tag, tagged := sf.Tag.Lookup("loki")
		if sf.Anonymous && !tagged {
			for _, f := range Fields(sf.Type) {
				f.Index = append([]int{i}, f.Index...)
				fields = append(fields, f)
			}
			continue
		}
		name, options, _ := strings.Cut(tag, ",")
		if name == "" || name == "-" {
			continue
		}
		f := Field{Name: name, Index: []int{i}}
		for option := range strings.SplitSeq(options, ",") {
			switch option {
			case "bytes":
				f.Bytes = true
			case "date":
				f.Date = true
			case "secret":
				f.Secret = true
			case "url":
				f.URL = true
			case "positive":
				f.positive = true
			case "", "list": // every list may be written as one string
			default:
				panic(fmt.Sprintf("BUG: unknown option %q of %s.%s", option, t, sf.Name))
			}
		}
		f.Below = sf.Tag.Get("below")
		f.preset = sf.Tag.Get("default")
		f.most, _ = strconv.ParseFloat(sf.Tag.Get("max"), 64)
		if allow, ok := sf.Tag.Lookup("allow"); ok {
			f.Allow = strings.Split(allow, "|")
		}
		fields = append(fields, f)
	}
	fieldCache.Store(t, fields)
	return fields
}

// FieldOf returns the key with a name.
func FieldOf(t reflect.Type, name string) (Field, bool) {
	for _, f := range Fields(t) {
		if f.Name == name {
			return f, true
		}
	}
	return Field{}, false
}

// Lookup returns the value and the field of a key below a block. It panics if the key does not exist.
func Lookup(v reflect.Value, path string) (reflect.Value, Field) {
	var f Field
	for name := range strings.SplitSeq(path, ".") {
		var ok bool
		if f, ok = FieldOf(v.Type(), name); !ok {
			panic("BUG: there is no key " + path)
		}
		v = v.FieldByIndex(f.Index)
	}
	return v, f
}

// Defaults returns a block in which all keys have their defaults.
func Defaults[T any]() (block T) {
	SetDefaults(reflect.ValueOf(&block).Elem())
	return block
}

// SetDefaults sets the keys of a block to the values of their `default` tags. The tag of a nested block overrides defaults
// of its keys: key=value,key=value.
func SetDefaults(block reflect.Value) {
	set := func(v reflect.Value, f Field, text string) {
		if err := Set(v, f, text); err != nil {
			panic(fmt.Sprintf("BUG: the default %s of %s is not allowed, only %s", text, f.Name, err))
		}
	}
	for _, f := range Fields(block.Type()) {
		v := block.FieldByIndex(f.Index)
		switch {
		case IsBlock(v.Type()):
			SetDefaults(v)
			for _, one := range ParseList(f.preset) {
				path, text, _ := strings.Cut(one, "=")
				below, key := Lookup(v, path)
				set(below, key, text)
			}
		case f.preset != "":
			set(v, f, f.preset)
		}
	}
}

var (
	durationType = reflect.TypeFor[time.Duration]()
	timeType     = reflect.TypeFor[time.Time]()
)

// IsBlock reports whether a type has keys of its own.
func IsBlock(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t != timeType
}

// Set sets a field from text: a scalar of the file, or a flag. The error describes the allowed values.
func Set(v reflect.Value, f Field, text string) error {
	switch {
	case v.Kind() == reflect.Pointer:
		p := reflect.New(v.Type().Elem())
		if err := Set(p.Elem(), f, text); err != nil {
			return err
		}
		v.Set(p)
		return nil
	case v.Type() == durationType:
		d, err := ParseDuration(text)
		v.SetInt(int64(d))
		return err
	case v.Type() == timeType:
		parse := parseTime
		if f.Date {
			parse = parseDay
		}
		t, err := parse(text)
		v.Set(reflect.ValueOf(t))
		return err
	}
	switch v.Kind() {
	case reflect.String:
		if err := checkAllowed(f.Allow, text); err != nil {
			return err
		}
		v.SetString(text)
	case reflect.Bool:
		b, err := ParseBool(text)
		v.SetBool(b)
		return err
	case reflect.Float64:
		n, err := parseFloat(text)
		v.SetFloat(n)
		return err
	case reflect.Int, reflect.Int64, reflect.Uint32, reflect.Uint64:
		return setInteger(v, f, text)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		for _, item := range ParseList(text) {
			v.Set(reflect.Append(v, reflect.ValueOf(item).Convert(v.Type().Elem())))
		}
	default:
		panic(fmt.Sprintf("BUG: no text for %s", v.Type()))
	}
	return nil
}

func setInteger(v reflect.Value, f Field, text string) error {
	parse := parseInt
	if f.Bytes {
		parse = ParseSize
	}
	n, err := parse(text)
	if err != nil {
		return err
	}
	if err := checkBits(n, v.Type().Bits(), v.CanUint()); err != nil {
		return err
	}
	if v.CanUint() {
		v.SetUint(uint64(n))
	} else {
		v.SetInt(n)
	}
	return nil
}

func checkAllowed(allow []string, text string) error {
	if len(allow) == 0 {
		return nil
	}
	var named []string
	for _, a := range allow {
		if a == text {
			return nil
		}
		if a != "" {
			named = append(named, a)
		}
	}
	return fmt.Errorf("one of %s", strings.Join(named, ", "))
}

// Allowed describes the allowed values of a field.
func Allowed(v reflect.Value, f Field) string {
	switch {
	case len(f.Allow) > 0:
		return checkAllowed(f.Allow, "\x00").Error()
	case v.Type() == durationType:
		return errDuration.Error()
	case v.Type() == timeType && f.Date:
		return errDay.Error()
	case v.Type() == timeType:
		return errTime.Error()
	case f.Bytes:
		return errSize.Error()
	case v.CanInt() || v.CanUint():
		return errInt.Error()
	case v.CanFloat():
		return errFloat.Error()
	case v.Kind() == reflect.Bool:
		return errBool.Error()
	}
	return "a string"
}

// Text is the inverse of Set. It does not redact secrets.
func Text(v reflect.Value, f Field) string {
	switch {
	case v.Type() == durationType:
		return FormatDuration(time.Duration(v.Int()))
	case v.Type() == timeType:
		t := v.Interface().(time.Time)
		if f.Date {
			return t.Format(time.DateOnly)
		}
		if t.IsZero() {
			return "0"
		}
		return t.Format(time.RFC3339Nano)
	}
	switch v.Kind() {
	case reflect.String:
		return v.String()
	case reflect.Bool:
		return strconv.FormatBool(v.Bool())
	case reflect.Float64:
		return strconv.FormatFloat(v.Float(), 'g', -1, 64)
	case reflect.Uint32, reflect.Uint64:
		return strconv.FormatUint(v.Uint(), 10)
	case reflect.Slice:
		items := make([]string, v.Len())
		for i := range items {
			items[i] = v.Index(i).String()
		}
		return strings.Join(items, ",")
	}
	if f.Bytes {
		return bytesize.FormatLimit(v.Int())
	}
	return strconv.FormatInt(v.Int(), 10)
}
