// Package bytesize parses and formats byte sizes by Loki's two rules. In a query a KB has 1000 bytes and a KiB 1024: Parse,
// Format and Short. In the configuration, and in messages about its limits, a KB has 1024 bytes, too: ParseLimit,
// FormatLimit and ShortLimit.
package bytesize
