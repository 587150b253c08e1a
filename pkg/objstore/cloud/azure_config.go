package cloud

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/httpclient"
	"logstore/pkg/objstore"
)

var storeAzure = objstore.StoreKind{
	Name:           "azure",
	DurationMetric: "loki_azure_blob_request_duration_seconds",
	DurationHelp:   "Time spent doing Azure blob requests.",
}

// AzureConfig configures a container of Azure Blob Storage. Its credentials are the first of these that it has:
// ConnectionString, AccountKey, Identity.
type AzureConfig struct {
	secretive
	Account, AccountKey string
	// ConnectionString is the one that Azure's portal shows. It may contain an end point, and a key or a SAS token.
	ConnectionString string
	Container        string
	// Environment is one of Azure's clouds, by Loki's names; empty: AzureGlobal. EndpointSuffix replaces the suffix of
	// its end point.
	Environment, EndpointSuffix string
	// Identity configures how to get a token of Entra ID; without a method all that Azure's SDK supports are tried.
	Identity httpclient.AzureAD
	HTTPConfig
}

// DefaultAzureConfig returns the defaults, with the pauses of Azure's SDK.
func DefaultAzureConfig() AzureConfig {
	c := AzureConfig{HTTPConfig: defaultHTTPConfig()}
	c.Backoff.MinPeriod, c.Backoff.MaxPeriod = 800*time.Millisecond, time.Minute
	return c
}

// azureClouds has the suffixes of the end points of Azure's clouds, and the authorities that issue their tokens.
var azureClouds = map[string]struct{ suffix, authority string }{
	"":                  {suffix: "blob.core.windows.net"},
	"AzureGlobal":       {suffix: "blob.core.windows.net"},
	"AzureChinaCloud":   {"blob.core.chinacloudapi.cn", "https://login.chinacloudapi.cn/"},
	"AzureGermanCloud":  {"blob.core.cloudapi.de", "https://login.microsoftonline.de/"},
	"AzureUSGovernment": {"blob.core.usgovcloudapi.net", "https://login.microsoftonline.us/"},
}

// azureTarget is the end point of an AzureConfig, with the account and its credentials.
type azureTarget struct {
	endpoint, account string
	key               []byte
	sas               url.Values
}

// The account of Azure's emulators, which is the same everywhere and no secret.
const (
	emulatorAccount = "devstoreaccount1"
	emulatorKey     = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
)

func (c AzureConfig) target() (azureTarget, error) {
	cloud, ok := azureClouds[c.Environment]
	if !ok {
		return azureTarget{}, fmt.Errorf("environment %q must be AzureGlobal, AzureChinaCloud, AzureGermanCloud or AzureUSGovernment", c.Environment)
	}
	words := map[string]string{}
	if c.ConnectionString != "" {
		for word := range strings.SplitSeq(c.ConnectionString, ";") {
			name, value, _ := strings.Cut(word, "=")
			words[strings.ToLower(strings.TrimSpace(name))] = strings.TrimSpace(value)
		}
		if strings.EqualFold(words["usedevelopmentstorage"], "true") {
			words = map[string]string{"accountname": emulatorAccount, "accountkey": emulatorKey, "blobendpoint": "http://127.0.0.1:10000/" + emulatorAccount}
		}
	}
	t := azureTarget{account: cmp.Or(words["accountname"], c.Account)}
	var err error
	if t.key, err = base64.StdEncoding.DecodeString(cmp.Or(words["accountkey"], c.AccountKey)); err != nil {
		return t, errors.New("account_key is not valid base64")
	}
	if t.sas, err = url.ParseQuery(strings.TrimPrefix(words["sharedaccesssignature"], "?")); err != nil {
		return t, errors.New("connection_string has an invalid SharedAccessSignature")
	}
	if c.ConnectionString != "" && len(t.key) == 0 && len(t.sas) == 0 {
		return t, errors.New("connection_string has neither AccountKey nor SharedAccessSignature")
	}
	endpoint := words["blobendpoint"]
	if endpoint == "" {
		if t.account == "" || strings.ContainsAny(t.account, "/?#%: ") {
			return t, fmt.Errorf("account_name %q is not a valid account name", t.account)
		}
		suffix := cmp.Or(c.EndpointSuffix, cloud.suffix)
		if s := words["endpointsuffix"]; s != "" {
			suffix = "blob." + s
		}
		endpoint = cmp.Or(words["defaultendpointsprotocol"], "https") + "://" + t.account + "." + suffix
	}
	t.endpoint, err = httpEndpoint("the endpoint", endpoint)
	return t, err
}

// Validate checks the configuration without network requests.
func (c AzureConfig) Validate() error {
	if _, err := c.target(); err != nil {
		return err
	}
	if c.Container == "" || strings.ContainsAny(c.Container, "/?#% ") {
		return fmt.Errorf("container_name %q is not a valid container name", c.Container)
	}
	if id := c.Identity; id.Method == httpclient.AzureOAuth && (id.TenantID == "" || id.ClientID == "" || id.ClientSecret == "") {
		return errors.New("use_service_principal needs tenant_id, client_id and client_secret")
	}
	return c.validate()
}

// NewAzure returns the bucket that c describes. It sends no request yet. The registerer may be nil.
func NewAzure(c AzureConfig, logger *slog.Logger, reg prometheus.Registerer) (objstore.Bucket, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("cannot set up Azure: %w", err)
	}
	t, err := c.target()
	if err != nil {
		return nil, err
	}
	sign := func(next http.RoundTripper) http.RoundTripper { return &azureSigner{azureTarget: t, next: next} }
	if len(t.key) == 0 && len(t.sas) == 0 {
		id := c.Identity
		id.Scope = "https://storage.azure.com/.default"
		id.Method = cmp.Or(id.Method, httpclient.AzureSDK)
		id.Authority = cmp.Or(id.Authority, azureClouds[c.Environment].authority)
		if strings.HasPrefix(t.endpoint, "http://") {
			return nil, errors.New("cannot set up Azure: refusing to send a token over plain http; use " +
				"an https endpoint")
		}
		sign = id.Sign
	}
	return newHTTPBucket(storeAzure, t.endpoint+"/"+c.Container, t.endpoint, azure{container: url.PathEscape(c.Container)}, c.HTTPConfig, sign, logger, reg), nil
}
