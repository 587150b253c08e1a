package configtool

import (
	"context"
	"time"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
)

// versionWarnings returns a warning for each bucket in b that may keep deleted lines. key names an object of b, and
// prefix is the prefix that b adds to its keys.
func versionWarnings(ctx context.Context, b objstore.Bucket, prefix, key string) []string {
	// A server that does not answer these requests must leave time for the remaining steps of the check.
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	var warnings []string
	for _, v := range cloud.KeptVersions(ctx, b, prefix, key) {
		problem := "no lifecycle rule expires all noncurrent versions"
		if v.Err != nil {
			problem = "its lifecycle rules cannot be read (" + v.Err.Error() + ")"
		}
		warnings = append(warnings, v.Bucket+" is versioned, and "+problem+": without a rule with "+
			"NoncurrentVersionExpiration, expired and deleted lines stay in the bucket, and no space is freed")
	}
	return warnings
}
