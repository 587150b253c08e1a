package cloud

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // see put
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"logstore/internal/growstack"
	"logstore/pkg/objstore"
)

// s3Bucket is the client of one S3 bucket.
type s3Bucket struct {
	connection
	client      *s3.Client
	bucket      string
	sse         S3SSEConfig
	class       string
	home        s3Region
	credentials *s3Credentials
	// first is true if the server supports only version 1 of ListObjects.
	first atomic.Bool
}

func (b *s3Bucket) check(key string) error { return objstore.CheckKey(key) }

// beginAttempt prepares one call of the SDK. The call is about a hundred frames deep, so the stack grows beforehand,
// while it has few frames to move.
func (b *s3Bucket) beginAttempt(ctx context.Context) (context.Context, *idleTimeout) {
	growstack.GrowLarge()
	return newIdleTimeout(ctx, b.stallTimeout)
}

func (b *s3Bucket) putObject(ctx context.Context, key string, body []byte, create bool) error {
	if !create {
		return b.put(ctx, key, body, nil)
	}
	err := b.put(ctx, key, body, aws.String("*"))
	if e, ok := errors.AsType[*objstore.RequestError](err); ok {
		switch e.Status {
		case http.StatusPreconditionFailed:
			return objstore.ErrExists
		case http.StatusConflict:
			if strings.Contains(e.Code, "AlreadyExists") {
				return objstore.ErrExists
			}
			e.Temporary = true // Another request for the same key was under way, and it is unknown yet which one succeeds.
		}
	}
	return err
}

func (b *s3Bucket) put(ctx context.Context, key string, body []byte, ifNoneMatch *string) error {
	attempt, dog := b.beginAttempt(ctx)
	defer dog.stop()
	content := bytes.NewReader(body)
	sum := md5.Sum(body) //nolint:gosec // Buckets with Object Lock need a checksum, and all servers support this one.
	in := &s3.PutObjectInput{
		ContentMD5:  aws.String(base64.StdEncoding.EncodeToString(sum[:])),
		Bucket:      &b.bucket,
		Key:         &key,
		IfNoneMatch: ifNoneMatch,
		Body: struct {
			watchedReader
			io.Seeker
		}{watchedReader{content, dog}, content},
		ContentLength: aws.Int64(int64(len(body))),
		Metadata:      map[string]string{stampName: stampOf(body).String()},
	}
	if b.class != "" && b.class != string(types.StorageClassStandard) {
		in.StorageClass = types.StorageClass(b.class)
	}
	switch b.sse.Type {
	case SSES3:
		in.ServerSideEncryption = types.ServerSideEncryptionAes256
	case SSEKMS:
		in.ServerSideEncryption = types.ServerSideEncryptionAwsKms
		if b.sse.KMSKeyID != "" {
			in.SSEKMSKeyId = &b.sse.KMSKeyID
		}
		if b.sse.KMSEncryptionContext != "" {
			in.SSEKMSEncryptionContext = aws.String(base64.StdEncoding.EncodeToString([]byte(b.sse.KMSEncryptionContext)))
		}
	}
	if _, err := b.client.PutObject(attempt, in, b.home.option); err != nil {
		return b.failed(ctx, attempt, err)
	}
	return nil
}

func (b *s3Bucket) getObject(ctx context.Context, key, part string) (*objectBody, error) {
	attempt, dog := b.beginAttempt(ctx)
	defer dog.stop()
	in := &s3.GetObjectInput{Bucket: &b.bucket, Key: &key}
	if part != "" {
		in.Range = &part
	}
	out, err := b.client.GetObject(attempt, in, b.home.option)
	if err != nil {
		return nil, b.failed(ctx, attempt, err)
	}
	defer func() { _ = out.Body.Close() }()
	length := int64(-1)
	if out.ContentLength != nil {
		length = *out.ContentLength
	}
	body, err := readBody(watchedReader{out.Body, dog}, length)
	if err != nil {
		return nil, requestError(ctx, attempt, err)
	}
	o := &objectBody{body: body, part: aws.ToString(out.ContentRange)}
	o.stamp, o.isStamped = parseStamp(out.Metadata)
	return o, nil
}

func (b *s3Bucket) statObject(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	attempt, dog := b.beginAttempt(ctx)
	defer dog.stop()
	out, err := b.client.HeadObject(attempt, &s3.HeadObjectInput{Bucket: &b.bucket, Key: &key}, b.home.option)
	if err != nil {
		return objstore.ObjectInfo{}, b.failed(ctx, attempt, err)
	}
	size := aws.ToInt64(out.ContentLength)
	if s, ok := parseStamp(out.Metadata); ok && s.size != size {
		return objstore.ObjectInfo{}, fmt.Errorf("%w: the object has %d bytes, expected %d",
			objstore.ErrCorrupt, size, s.size)
	}
	return objstore.ObjectInfo{Key: key, Size: size, ModTime: aws.ToTime(out.LastModified)}, nil
}

func (b *s3Bucket) deleteObject(ctx context.Context, key string) error {
	attempt, dog := b.beginAttempt(ctx)
	defer dog.stop()
	if _, err := b.client.DeleteObject(attempt, &s3.DeleteObjectInput{Bucket: &b.bucket, Key: &key}, b.home.option); err != nil {
		return b.failed(ctx, attempt, err)
	}
	return nil
}
