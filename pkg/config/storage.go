package config

import (
	"time"

	"logstore/internal/blocks"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
)

// Storage is the block `storage_config`. Config.ObjectStore resolves the names in a period's object_store.
type Storage struct {
	AWS                      S3                   `loki:"aws"`
	GCS                      GCS                  `loki:"gcs"`
	Azure                    Azure                `loki:"azure"`
	Filesystem               Filesystem           `loki:"filesystem"`
	NamedStores              NamedStores          `loki:"named_stores"`
	ObjectPrefix             string               `loki:"object_prefix"`
	UseThanosObjstore        bool                 `loki:"use_thanos_objstore"`
	ObjectStore              ThanosStorage        `loki:"object_store"`
	BoltDBShipper            BoltDBShipper        `loki:"boltdb_shipper"`
	TSDBShipper              TSDBShipper          `loki:"tsdb_shipper"`
	IndexCacheValidity       time.Duration        `loki:"index_cache_validity" default:"5m"`
	IndexQueriesCacheConfig  Cache                `loki:"index_queries_cache_config"`
	DisableBroadIndexQueries bool                 `loki:"disable_broad_index_queries"`
	MaxParallelGetChunk      int                  `loki:"max_parallel_get_chunk" default:"150"`
	MaxChunkBatchSize        int                  `loki:"max_chunk_batch_size" default:"50"`
	Hedging                  objstore.HedgeConfig `loki:"hedging"`
}

// NamedStores are further object stores, by the names that periods use.
type NamedStores struct {
	AWS        map[string]S3         `loki:"aws"`
	GCS        map[string]GCS        `loki:"gcs"`
	Azure      map[string]Azure      `loki:"azure"`
	Filesystem map[string]Filesystem `loki:"filesystem"`
}

// S3 is a bucket (or several, separated by commas) of S3 or of an S3-compatible server.
type S3 struct {
	S3               string `loki:"s3,url"` // s3://key:secret@host:port/bucket or s3://key:secret@region/bucket; package cloud reads it
	S3ForcePathStyle bool   `loki:"s3forcepathstyle"`
	BucketNames      string `loki:"bucketnames"`
	cloud.S3Keys
	ChunkDelimiter   string `loki:"chunk_delimiter"`
	SSEEncryption    bool   `loki:"sse_encryption"` // the old key of sse.type: SSE-S3
	DisableDualstack bool   `loki:"disable_dualstack"`
}

// namesOnlyBucket reports whether the block has a bucket, and says nothing about its server.
func (s S3) namesOnlyBucket() bool {
	bare := blocks.Defaults[S3]()
	bare.BucketNames = s.BucketNames
	return s.BucketNames != "" && s == bare
}

// Filesystem is a directory as object store.
type Filesystem struct {
	Directory string `loki:"directory"`
}

// ThanosStore is `object_store` and `ruler_storage`: an object store with the keys of Thanos, which newer releases of Loki
// have. thanos_choice.go says when it is in effect.
type ThanosStore struct {
	StoragePrefix string           `loki:"storage_prefix"`
	S3            ThanosS3         `loki:"s3"`
	GCS           ThanosGCS        `loki:"gcs"`
	Azure         ThanosAzure      `loki:"azure"`
	Filesystem    ThanosFilesystem `loki:"filesystem"`
}

// ThanosStorage is `storage_config.object_store`, the only such block with named stores.
type ThanosStorage struct {
	ThanosStore
	NamedStores ThanosNamed `loki:"named_stores"`
}

// ThanosNamed are further object stores, by the names that periods use.
type ThanosNamed struct {
	S3         map[string]ThanosS3         `loki:"s3"`
	GCS        map[string]ThanosGCS        `loki:"gcs"`
	Azure      map[string]ThanosAzure      `loki:"azure"`
	Filesystem map[string]ThanosFilesystem `loki:"filesystem"`
}

// ThanosFilesystem is a directory as object store.
type ThanosFilesystem struct {
	Dir string `loki:"dir"`
}

// ThanosS3 is a bucket of S3 with the keys of Thanos.
type ThanosS3 struct {
	Endpoint             string            `loki:"endpoint,url"`
	Region               string            `loki:"region"`
	BucketName           string            `loki:"bucket_name"`
	AccessKeyID          string            `loki:"access_key_id"`
	SecretAccessKey      string            `loki:"secret_access_key,secret"`
	SessionToken         string            `loki:"session_token,secret"`
	Insecure             bool              `loki:"insecure"`
	BucketLookupType     string            `loki:"bucket_lookup_type" allow:"auto|path|virtual-hosted" default:"auto"`
	DualstackEnabled     bool              `loki:"dualstack_enabled" default:"true"`
	StorageClass         string            `loki:"storage_class"`
	MaxRetries           int               `loki:"max_retries" default:"10"`
	NativeAWSAuthEnabled bool              `loki:"native_aws_auth_enabled"`
	SSE                  cloud.S3SSEConfig `loki:"sse"`
	HTTP                 ThanosS3HTTP      `loki:"http"`
}

// ThanosS3HTTP is the HTTP client of a ThanosS3.
type ThanosS3HTTP struct {
	IdleConnTimeout       time.Duration `loki:"idle_conn_timeout" default:"1m30s"`
	ResponseHeaderTimeout time.Duration `loki:"response_header_timeout" default:"2m"`
	InsecureSkipVerify    bool          `loki:"insecure_skip_verify"`
	TLSCAPath             string        `loki:"tls_ca_path"`
}

// BoltDBShipper is `storage_config.boltdb_shipper`: the index of periods with the store boltdb-shipper.
type BoltDBShipper struct {
	TSDBShipper
	BuildPerTenantIndex bool          `loki:"build_per_tenant_index"`
	IngesterName        string        `loki:"ingestername"`
	IngesterDBRetain    time.Duration `loki:"ingesterdbretainperiod"`
}

// TSDBShipper is `storage_config.tsdb_shipper`: the index of periods with the store tsdb.
type TSDBShipper struct {
	ActiveIndexDirectory string        `loki:"active_index_directory"`
	SharedStore          string        `loki:"shared_store"`                             // Loki 2: the store of index tables; empty: the period's object_store
	SharedStoreKeyPrefix string        `loki:"shared_store_key_prefix" default:"index/"` // Loki 2: the key prefix of index tables; see Period.Index.PathPrefix
	CacheLocation        string        `loki:"cache_location"`
	CacheTTL             time.Duration `loki:"cache_ttl,positive" default:"1d"`
	ResyncInterval       time.Duration `loki:"resync_interval,positive" default:"5m"`
	QueryReadyNumDays    int           `loki:"query_ready_num_days"`
	Mode                 string        `loki:"mode" default:"RW"`
}

// plain converts the block to S3.
func (t ThanosS3) plain() S3 {
	s := blocks.Defaults[S3]()
	s.Endpoint = t.Endpoint
	s.Region = t.Region
	s.BucketNames = t.BucketName
	s.AccessKeyID = t.AccessKeyID
	s.SecretAccessKey = t.SecretAccessKey
	s.SessionToken = t.SessionToken
	s.Insecure = t.Insecure
	s.S3ForcePathStyle = t.BucketLookupType == "path"
	s.SSE = t.SSE
	s.Backoff.MaxRetries = t.MaxRetries
	if t.StorageClass != "" {
		s.StorageClass = t.StorageClass
	}
	s.HTTP = cloud.S3HTTPConfig{
		IdleConnTimeout:       t.HTTP.IdleConnTimeout,
		ResponseHeaderTimeout: t.HTTP.ResponseHeaderTimeout,
		InsecureSkipVerify:    t.HTTP.InsecureSkipVerify,
		CAFile:                t.HTTP.TLSCAPath,
	}
	return s
}
