// Package detected finds the fields of lines, their values, and the labels that are worth offering in a menu.
//
// Fields come from the newest lines of a query (fields.go). With Options.Catalogue, the rest of the time range adds its
// fields: from the catalogues of the skip indexes if the query keeps the fields of its streams (catalogue.go), else
// from a sample of the lines (sample.go). If that fails, the answer is that of the newest lines, with a warning.
//
// All lines and series are read through the querier, so limits, label policies and delete requests apply. Warnings go
// to the context (querier.WithWarnings).
package detected
