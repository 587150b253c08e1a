package config

import (
	"time"

	"logstore/internal/blocks"
)

// GCS is a bucket of Google Cloud Storage.
type GCS struct {
	BucketName     string        `loki:"bucket_name"`
	ServiceAccount string        `loki:"service_account,secret"`
	Endpoint       string        `loki:"endpoint,url"`
	EnableHTTP2    bool          `loki:"enable_http2" default:"true"`
	RequestTimeout time.Duration `loki:"request_timeout"`

	maxRetries *int // of a ThanosGCS
}

// Azure is a container of Azure Blob Storage.
type Azure struct {
	Environment             string        `loki:"environment" allow:"|AzureGlobal|AzureChinaCloud|AzureGermanCloud|AzureUSGovernment" default:"AzureGlobal"`
	AccountName             string        `loki:"account_name"`
	AccountKey              string        `loki:"account_key,secret"`
	ConnectionString        string        `loki:"connection_string,secret"`
	ContainerName           string        `loki:"container_name" default:"loki"`
	EndpointSuffix          string        `loki:"endpoint_suffix"`
	ActiveDirectoryEndpoint string        `loki:"active_directory_endpoint,url"`
	UseManagedIdentity      bool          `loki:"use_managed_identity"`
	UseFederatedToken       bool          `loki:"use_federated_token"`
	UserAssignedID          string        `loki:"user_assigned_id"`
	UseServicePrincipal     bool          `loki:"use_service_principal"`
	ClientID                string        `loki:"client_id"`
	ClientSecret            string        `loki:"client_secret,secret"`
	TenantID                string        `loki:"tenant_id"`
	ChunkDelimiter          string        `loki:"chunk_delimiter" default:"-"`
	RequestTimeout          time.Duration `loki:"request_timeout" default:"30s"`
	MaxRetries              int           `loki:"max_retries" default:"5"`
	MinRetryDelay           time.Duration `loki:"min_retry_delay" default:"10ms"`
	MaxRetryDelay           time.Duration `loki:"max_retry_delay" default:"500ms"`
}

// ThanosGCS is a bucket of Google Cloud Storage with the keys of Thanos.
type ThanosGCS struct {
	BucketName     string `loki:"bucket_name"`
	ServiceAccount string `loki:"service_account,secret"`
	MaxRetries     int    `loki:"max_retries" default:"10"`
}

// ThanosAzure is a container of Azure Blob Storage with the keys of Thanos.
type ThanosAzure struct {
	AccountName      string `loki:"account_name"`
	AccountKey       string `loki:"account_key,secret"`
	ConnectionString string `loki:"connection_string,secret"`
	ContainerName    string `loki:"container_name"`
	EndpointSuffix   string `loki:"endpoint_suffix"`
	UserAssignedID   string `loki:"user_assigned_id"`
	MaxRetries       int    `loki:"max_retries" default:"20"`
	ChunkDelimiter   string `loki:"chunk_delimiter" default:"-"`
}

// MaxRetries is how often a failed request is repeated.
func (g GCS) MaxRetries() int {
	if g.maxRetries != nil {
		return *g.maxRetries
	}
	return 5
}

// plain converts the block to GCS.
func (t ThanosGCS) plain() GCS {
	g := blocks.Defaults[GCS]()
	g.BucketName, g.ServiceAccount, g.maxRetries = t.BucketName, t.ServiceAccount, &t.MaxRetries
	return g
}

// plain converts the block to Azure.
func (t ThanosAzure) plain() Azure {
	a := blocks.Defaults[Azure]()
	a.AccountName, a.AccountKey, a.ConnectionString = t.AccountName, t.AccountKey, t.ConnectionString
	a.ContainerName, a.EndpointSuffix = t.ContainerName, t.EndpointSuffix
	a.UserAssignedID, a.UseManagedIdentity = t.UserAssignedID, t.UserAssignedID != ""
	a.MaxRetries, a.ChunkDelimiter = t.MaxRetries, t.ChunkDelimiter
	return a
}
