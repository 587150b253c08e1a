// Package durations pins the durations that stored rules read. A stored rule compares these numbers with a threshold,
// so a changed reading can silence an alert whose health stays "ok".
//
// The test generates some thousand entries (entries_test.go), and applies to each the expressions that the forms of
// releases have stored, and some drop rules (probes_test.go). testdata has what the binaries of releases answered. The
// test fails
//
//   - on each difference from 0.13.0 that changes_test.go does not list with a reason;
//   - on a listed change that matches no difference;
//   - where {{number "duration"}} had a number in 0.12.0, and has none now.
//
// This command prints all differences from a release, by class, with examples:
//
//	go test ./integration/durations -v -against=0.12.0
//
// After a change of the entries or the probes, record each release again:
//
//	scripts/build-release.sh COMMIT /tmp/logstore-COMMIT
//	LOGSTORE_BIN=/tmp/logstore-COMMIT go test ./integration/durations -record=VERSION
//
// A record is compressed text. Its first line has a hash of the entries and the probes. Each other line has the answers
// for one entry, with a tab between those of two probes.
package durations
