package cloud

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"logstore/pkg/objstore"
)

// VersionedBucket is a bucket that keeps noncurrent versions of objects, and is not known to expire them.
type VersionedBucket struct {
	// Bucket is the name of the bucket.
	Bucket string
	// Err says why the lifecycle rules could not be read. It is nil if no rule expires the versions.
	Err error
}

// KeptVersions returns the S3 buckets in b in which Delete frees no space. prefix is the prefix that b adds to its
// keys. key names an object that was just put into b: its version shows that a bucket is versioned, if the credentials
// may not read the bucket's settings.
func KeptVersions(ctx context.Context, b objstore.Bucket, prefix, key string) []VersionedBucket {
	var found []VersionedBucket
	for _, bucket := range s3BucketsOf(b) {
		if !bucket.versioned(ctx, prefix+key) {
			continue
		}
		if expires, err := bucket.expiresVersions(ctx, prefix); !expires {
			found = append(found, VersionedBucket{Bucket: bucket.Name(), Err: err})
		}
	}
	return found
}

// versioned reports whether versioning is known to be enabled or suspended. A suspended bucket keeps the versions that
// it has.
func (b *s3Bucket) versioned(ctx context.Context, key string) bool {
	settings, err := b.client.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &b.bucket}, b.home.option)
	if err == nil {
		return settings.Status != ""
	}
	object, err := b.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &b.bucket, Key: &key}, b.home.option)
	return err == nil && aws.ToString(object.VersionId) != "" && aws.ToString(object.VersionId) != "null"
}

// expiresVersions reports whether a lifecycle rule expires all noncurrent versions under a prefix.
func (b *s3Bucket) expiresVersions(ctx context.Context, prefix string) (bool, error) {
	rules, err := b.lifecycleRules(ctx)
	return slices.ContainsFunc(rules, func(rule types.LifecycleRule) bool { return expiresAll(&rule, prefix) }), err
}

// expiresAll reports whether a rule expires the noncurrent versions of all objects under a prefix.
func expiresAll(rule *types.LifecycleRule, prefix string) bool {
	expiration := rule.NoncurrentVersionExpiration
	// A deleted chunk has one noncurrent version, so a rule that keeps the newest ones keeps all chunks.
	if rule.Status != types.ExpirationStatusEnabled || expiration == nil ||
		aws.ToInt32(expiration.NewerNoncurrentVersions) > 0 {
		return false
	}
	scope := rule.Prefix //nolint:staticcheck // Rules of the older form have their prefix here.
	if f := rule.Filter; f != nil {
		if f.Tag != nil || f.And != nil || aws.ToInt64(f.ObjectSizeGreaterThan) > 0 || f.ObjectSizeLessThan != nil {
			return false
		}
		if f.Prefix != nil {
			scope = f.Prefix
		}
	}
	return strings.HasPrefix(prefix, aws.ToString(scope))
}
