// Command randomqueries prints entries and queries of the reference evaluator's random generator as JSON, for
// bench/releases.py. Each line has the entries and the queries of one seed. Timestamps start at zero.
package main
