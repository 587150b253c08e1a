package admin

import (
	"logstore/pkg/tools/cli"
)

// Inspect returns the group `inspect`.
func Inspect() *cli.Command {
	return &cli.Command{
		Name: "inspect", Summary: "show what is in a chunk, an index file, a write-ahead log or a bucket",
		Sub: []*cli.Command{inspectChunk(), inspectIndex(), inspectWAL(), inspectBucket()},
	}
}
