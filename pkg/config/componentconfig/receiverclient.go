package componentconfig

import (
	"errors"
	"net/url"

	promconfig "github.com/prometheus/common/config"
	"github.com/prometheus/sigv4"

	"logstore/internal/httpclient"
	"logstore/pkg/config"
	"logstore/pkg/limits"
)

// receiverClient converts the client of a receiver to httpclient.Config. Most of its keys are those of Prometheus' client.
func receiverClient(c config.RemoteWriteClient) (httpclient.Config, error) {
	in := struct {
		HTTP  promconfig.HTTPClientConfig `yaml:",inline"`
		SigV4 *sigv4.SigV4Config          `yaml:"sigv4"`
	}{HTTP: httpclient.DefaultConfig.HTTP}
	err := config.Recode(c, &in)
	if errors.As(err, new(*url.Error)) {
		err = errors.New("proxy_url is not a URL") // the parser's error would show a password
	}
	if a := in.HTTP.Authorization; a != nil && a.Credentials == "" && a.CredentialsFile == "" {
		in.HTTP.Authorization = nil // only its type is set
	}
	out := httpclient.Config{HTTP: in.HTTP, SigV4: in.SigV4, AzureAD: azureAD(c.AzureAD)}
	if c.GoogleIAM != nil {
		out.Google = &httpclient.Google{File: c.GoogleIAM.CredentialsFile}
	}
	return out, err
}

// azureAD returns credentials without a method unless there is exactly one. Validation rejects them later.
func azureAD(c *limits.AzureAD) *httpclient.AzureAD {
	if c == nil {
		return nil
	}
	var ways []httpclient.AzureAD
	if m := c.ManagedIdentity; m != nil {
		ways = append(ways, httpclient.AzureAD{Method: httpclient.AzureManagedIdentity, ClientID: m.ClientID})
	}
	if w := c.WorkloadIdentity; w != nil {
		ways = append(ways, httpclient.AzureAD{Method: httpclient.AzureWorkloadIdentity, ClientID: w.ClientID, TenantID: w.TenantID, TokenFile: w.TokenFilePath})
	}
	if o := c.OAuth; o != nil {
		ways = append(ways, httpclient.AzureAD{Method: httpclient.AzureOAuth, ClientID: o.ClientID, TenantID: o.TenantID, ClientSecret: o.ClientSecret})
	}
	if s := c.SDK; s != nil {
		ways = append(ways, httpclient.AzureAD{Method: httpclient.AzureSDK, TenantID: s.TenantID})
	}
	if len(ways) != 1 {
		return &httpclient.AzureAD{}
	}
	ways[0].Cloud, ways[0].Scope = c.Cloud, c.Scope
	return &ways[0]
}
