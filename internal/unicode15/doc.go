// Package unicode15 quotes and folds text as Go did with Unicode 15.0. Each version of Go may bring a newer Unicode,
// so stored bytes, and hashes that members compare, use this package instead of unicode and strconv.
package unicode15
