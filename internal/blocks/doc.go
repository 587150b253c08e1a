// Package blocks reads and writes structs whose fields are keys of a configuration. Struct tags describe a key: `loki` has
// its name, its format (bytes, date, list), what must be redacted (secret, url) and that it must be above 0 (positive);
// `default` its default, `allow` the allowed strings, `max` the greatest number, `below` an optional key around the
// entries of a map. A struct in a struct is a block of keys.
package blocks
