// Package jsonscan finds the values of JSON, and reads and writes its strings, for packages that scan JSON without
// decoding it: where speed counts, where lines are broken, or where a part of a document is enough.
package jsonscan
