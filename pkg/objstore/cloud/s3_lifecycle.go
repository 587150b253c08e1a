package cloud

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"logstore/pkg/objstore"
)

// LifecycleAction is an action of an enabled lifecycle rule after which objects can no longer be read.
type LifecycleAction struct {
	// Bucket is the name of the bucket, and Rule the ID of the rule, which may be empty.
	Bucket string
	Rule   string
	// Prefix begins the keys of the affected objects, as the callers of the Bucket know them.
	Prefix string
	// Archive is the storage class to which the objects move. It is empty if they are removed.
	Archive string
	// Age is the age of the affected objects. If Date is set, objects of all ages are affected from then on.
	Age  time.Duration
	Date time.Time
}

// LifecycleActions returns the actions of the S3 buckets in b that may affect its objects. A bucket whose rules cannot
// be read has none.
func LifecycleActions(ctx context.Context, b objstore.Bucket) (actions []LifecycleAction) {
	prefix, err := objstore.KeyPrefix(ctx, b)
	if err != nil {
		return nil
	}
	for _, bucket := range s3BucketsOf(b) {
		rules, _ := bucket.lifecycleRules(ctx)
		for i := range rules {
			for _, a := range actionsOf(bucket.Name(), &rules[i]) {
				if strings.HasPrefix(a.Prefix, prefix) || strings.HasPrefix(prefix, a.Prefix) {
					a.Prefix = a.Prefix[min(len(prefix), len(a.Prefix)):]
					actions = append(actions, a)
				}
			}
		}
	}
	return actions
}

// s3BucketsOf returns the S3 buckets inside the decorators of b.
func s3BucketsOf(b objstore.Bucket) (buckets []*s3Bucket) {
	_ = objstore.EachInner(b, func(inner objstore.Bucket) error {
		remote, _ := inner.(remoteBucket)
		if bucket, ok := remote.remoteClient.(*s3Bucket); ok {
			buckets = append(buckets, bucket)
		}
		return nil
	})
	return buckets
}

func (b *s3Bucket) lifecycleRules(ctx context.Context) ([]types.LifecycleRule, error) {
	in := &s3.GetBucketLifecycleConfigurationInput{Bucket: &b.bucket}
	out, err := b.client.GetBucketLifecycleConfiguration(ctx, in, b.home.option)
	if err == nil {
		return out.Rules, nil
	}
	if err = requestError(ctx, ctx, err); errors.Is(err, objstore.ErrNotFound) {
		return nil, nil // The bucket has no rules.
	}
	return nil, err
}

// actionsOf returns the actions of a rule. A condition on tags excludes all objects, because the store sets no tags. A
// condition on sizes excludes none for certain.
func actionsOf(bucket string, rule *types.LifecycleRule) (actions []LifecycleAction) {
	prefix := aws.ToString(rule.Prefix) //nolint:staticcheck // Rules of the older form have their prefix here.
	var tags []types.Tag
	switch f := rule.Filter; {
	case f == nil:
	case f.And != nil:
		prefix, tags = aws.ToString(f.And.Prefix), f.And.Tags
	case f.Tag != nil && aws.ToString(f.Tag.Key) != "": // Some servers return an empty element.
		tags = []types.Tag{*f.Tag}
	case f.Prefix != nil:
		prefix = *f.Prefix
	}
	if rule.Status != types.ExpirationStatusEnabled || len(tags) > 0 {
		return nil
	}

	add := func(archive types.TransitionStorageClass, days *int32, date *time.Time) {
		const maxDays = 100_000 // A Duration holds little more.
		actions = append(actions, LifecycleAction{
			Bucket:  bucket,
			Rule:    aws.ToString(rule.ID),
			Prefix:  prefix,
			Archive: string(archive),
			Age:     time.Duration(min(aws.ToInt32(days), maxDays)) * 24 * time.Hour,
			Date:    aws.ToTime(date),
		})
	}
	// An expiration without days or a date only removes delete markers.
	if e := rule.Expiration; e != nil && (aws.ToInt32(e.Days) > 0 || e.Date != nil) {
		add("", e.Days, e.Date)
	}
	for _, t := range rule.Transitions {
		switch t.StorageClass {
		case types.TransitionStorageClassGlacier, types.TransitionStorageClassDeepArchive:
			add(t.StorageClass, t.Days, t.Date)
		default: // Objects of the other classes are read as before.
		}
	}
	return actions
}
