package componentconfig

import (
	"time"

	"logstore/internal/httpclient"
	"logstore/pkg/config"
	"logstore/pkg/objstore/cloud"
)

// GCS converts the block to cloud.GCSConfig.
func GCS(c config.GCS) cloud.GCSConfig {
	g := cloud.DefaultGCSConfig()
	g.Bucket, g.ServiceAccount, g.Endpoint, g.HTTP2 = c.BucketName, c.ServiceAccount, c.Endpoint, c.EnableHTTP2
	g.Backoff.MaxRetries = c.MaxRetries()
	if c.RequestTimeout > 0 {
		g.StallTimeout = c.RequestTimeout
	}
	return g
}

// Loki's default backoff for Azure ends all retries within half a second, long before Azure has moved a partition. It is
// replaced by that of Azure's SDK.
const (
	lokiMinRetryDelay = 10 * time.Millisecond
	lokiMaxRetryDelay = 500 * time.Millisecond
)

// Azure converts the block to cloud.AzureConfig.
func Azure(c config.Azure) cloud.AzureConfig {
	a := cloud.DefaultAzureConfig()
	a.Account, a.AccountKey, a.ConnectionString, a.Container = c.AccountName, c.AccountKey, c.ConnectionString, c.ContainerName
	a.Environment, a.EndpointSuffix = c.Environment, c.EndpointSuffix
	if a.Backoff.MaxRetries = c.MaxRetries; c.MinRetryDelay != lokiMinRetryDelay || c.MaxRetryDelay != lokiMaxRetryDelay {
		a.Backoff.MinPeriod, a.Backoff.MaxPeriod = c.MinRetryDelay, c.MaxRetryDelay
	}
	if c.RequestTimeout > 0 {
		a.StallTimeout = c.RequestTimeout
	}
	a.Identity = httpclient.AzureAD{Authority: c.ActiveDirectoryEndpoint}
	switch {
	case c.UseServicePrincipal:
		a.Identity.Method = httpclient.AzureOAuth
		a.Identity.TenantID, a.Identity.ClientID, a.Identity.ClientSecret = c.TenantID, c.ClientID, c.ClientSecret
	case c.UseFederatedToken:
		a.Identity.Method = httpclient.AzureWorkloadIdentity
		a.Identity.TenantID, a.Identity.ClientID = c.TenantID, c.ClientID
	case c.UseManagedIdentity:
		a.Identity.Method = httpclient.AzureManagedIdentity
		a.Identity.ClientID = c.UserAssignedID
	}
	return a
}
