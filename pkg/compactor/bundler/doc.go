// Package bundler maintains the skip indexes of past days while the store runs. It builds missing ones, and merges the
// bundles of a day into few large ones. Each pass of the compactor calls Bundler.Pass, which does a part of this work.
//
// It reads the tables of the index through package fsck, and the bundles through package skipstore. Queries never wait
// for it.
//
// An interrupted pass loses no skip index: a bundle is removed only after its replacement has existed for so long that no
// query uses an older list of bundles.
package bundler
