package compactor

import "logstore/internal/failpoint"

// The places at which a crash would hurt most.
var (
	pointChunkWritten = failpoint.New("compactor/chunk-written",
		"a rewritten or merged chunk is uploaded, but not yet indexed")
	pointUploaded  = failpoint.New("compactor/uploaded", "one of a table's compacted index files is uploaded")
	pointPublished = failpoint.New("compactor/published",
		"all compacted index files are uploaded, but nothing is scheduled for deletion yet")
	pointMarked = failpoint.New("compactor/marked",
		"obsolete chunks are scheduled for deletion, but replaced index files are not yet")
	pointManifest = failpoint.New("compactor/manifest",
		"replaced index files are scheduled for deletion, but not yet deleted")
	pointFileRemoved = failpoint.New("compactor/file-removed",
		"only some of a table's replaced index files are deleted")
	pointChunkRemoved = failpoint.New("compactor/chunk-removed",
		"only some of the chunks scheduled for deletion are deleted")
	pointChunksRemoved = failpoint.New("compactor/chunks-removed",
		"all scheduled chunks are deleted, but the list of them is not yet removed")
	pointRequests = failpoint.New("compactor/requests",
		"delete requests are applied, but not yet marked as processed")
)
