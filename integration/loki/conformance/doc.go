// Package conformance replays recorded requests against a running store and compares the responses with those of
// Grafana Loki 3.7.6. The cases and the dataset that they query are in integration/testdata/conformance.
//
// A case is one JSON object per line. Responses are compared semantically: streams and series as sets, the entries of a
// stream in their order, numbers with a relative tolerance. Of __error_details__ only the presence is compared.
package conformance
