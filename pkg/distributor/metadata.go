package distributor

import (
	"fmt"

	"logstore/internal/truncate"
	"logstore/pkg/push/wire"
)

const seeLimit = "Please see `limits_config.%s` or contact your Loki administrator to increase it"

// metadata validates the structured metadata of an entry, normalizes its names and sorts it by them. It reports whether
// the entry is valid. size is the size of the metadata.
func (c *validator) metadata(info *streamInfo, e *wire.PushEntry, size int) bool {
	lim := c.limits
	c.metadataBytes += size
	if !lim.AllowStructuredMetadata {
		c.refuse(e, reasonMetadataForbidden, func() string {
			return fmt.Sprintf("stream '%s' includes structured metadata, but this feature is disallowed. Please see `limits_config.allow_structured_metadata` or contact your Loki administrator to enable it", truncate.Short(info.text))
		})
		return false
	}
	// An OTLP record is refused only for a limit that the operator has set.
	sizeRefuses := e.Record == nil || lim.MetadataSizeGiven
	if sizeRefuses && lim.MaxStructuredMetadataSize > 0 && size > lim.MaxStructuredMetadataSize {
		c.refuse(e, reasonMetadataTooLarge, func() string {
			return fmt.Sprintf("stream '%s' has structured metadata too large: '%d' bytes, limit: '%d' bytes. "+seeLimit, truncate.Short(info.text), size, lim.MaxStructuredMetadataSize, "max_structured_metadata_size")
		})
		return false
	}
	if n := len(e.Metadata); lim.MaxStructuredMetadataEntriesCount > 0 && n > lim.MaxStructuredMetadataEntriesCount {
		c.refuse(e, reasonMetadataTooMany, func() string {
			return fmt.Sprintf("stream '%s' has too many structured metadata labels: '%d', limit: '%d'. "+seeLimit, truncate.Short(info.text), n, lim.MaxStructuredMetadataEntriesCount, "max_structured_metadata_entries_count")
		})
		return false
	}
	if e.Record == nil {
		e.Metadata = c.cleaner.Clean(e.Metadata)
	}
	return true
}
