// Package admin has the maintenance commands that read a bucket, a local directory or the store's files: inspect, check
// (the consistency check), rebuild-index, backup, restore, migrate, reclaim, settle-state and failpoints. Each is a
// *cli.Command that cmd/logstore adds to its command tree. The packages fsck, backup and migrate do the work, and those of
// the formats decode all data as the store does. This package has the flags, the help, the configuration and the output.
//
// The commands find the bucket through a configuration file, as the store does. Apart from restore, they change
// nothing in it unless -write or -give-up is given, and they can run while the store runs: their temporary files are in
// directories of their own.
package admin
