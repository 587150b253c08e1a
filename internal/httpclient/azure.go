package httpclient

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
)

// Methods to get a token of Azure AD, by Prometheus' names.
const (
	AzureManagedIdentity  = "managed_identity"
	AzureWorkloadIdentity = "workload_identity"
	AzureOAuth            = "oauth"
	AzureSDK              = "sdk"
)

// AzureAD are credentials of Azure AD, which is Microsoft Entra ID.
type AzureAD struct {
	// Cloud is AzurePublic, AzureGovernment or AzureChina; empty: the first, or that of AZURE_AUTHORITY_HOST.
	Cloud string
	// Scope is what the token is for; empty: Azure Monitor in that cloud.
	Scope string
	// Method is one of those above; each has some of the rest.
	Method                           string
	TenantID, ClientID, ClientSecret string
	// TokenFile holds the token of the workload; empty: the file that AZURE_FEDERATED_TOKEN_FILE names.
	TokenFile string

	// Authority replaces that of the cloud, and Transport the SDK's own; both may be empty.
	Authority string
	Transport policy.Transporter
}

type azureCloud struct {
	cloud.Configuration
	scope string
}

var azureClouds = map[string]azureCloud{
	"":                {scope: "https://monitor.azure.com//.default"},
	"AzurePublic":     {cloud.AzurePublic, "https://monitor.azure.com//.default"},
	"AzureGovernment": {cloud.AzureGovernment, "https://monitor.azure.us//.default"},
	"AzureChina":      {cloud.AzureChina, "https://monitor.azure.cn//.default"},
}

func (a *AzureAD) validate() error {
	if _, ok := azureClouds[a.Cloud]; !ok {
		return errors.New("azuread: cloud must be AzurePublic, AzureGovernment or AzureChina")
	}
	switch a.Method {
	case AzureManagedIdentity, AzureSDK:
	case AzureWorkloadIdentity:
		if a.ClientID == "" || a.TenantID == "" {
			return errors.New("azuread: workload_identity needs client_id and tenant_id")
		}
	case AzureOAuth:
		if a.ClientID == "" || a.TenantID == "" || a.ClientSecret == "" {
			return errors.New("azuread: oauth needs client_id, client_secret and tenant_id")
		}
	default:
		return errors.New("azuread: exactly one of managed_identity, workload_identity, oauth and sdk must be configured")
	}
	return nil
}

// Sign returns a round tripper that adds a token to each request, and sends it with next. Credentials are loaded with
// the first request.
func (a *AzureAD) Sign(next http.RoundTripper) http.RoundTripper {
	return &lazyTransport{build: func() (http.RoundTripper, error) { return a.roundTripper(next) }}
}

func (a *AzureAD) roundTripper(next http.RoundTripper) (http.RoundTripper, error) {
	in := azureClouds[a.Cloud]
	options := azcore.ClientOptions{Cloud: in.Configuration, Transport: a.Transport}
	ownAuthority := a.Authority != ""
	if ownAuthority {
		options.Cloud = cloud.Configuration{ActiveDirectoryAuthorityHost: a.Authority}
	}
	var c azcore.TokenCredential
	var err error
	switch a.Method {
	case AzureManagedIdentity:
		o := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: options}
		if a.ClientID != "" {
			o.ID = azidentity.ClientID(a.ClientID)
		}
		c, err = azidentity.NewManagedIdentityCredential(o)
	case AzureWorkloadIdentity:
		c, err = azidentity.NewWorkloadIdentityCredential(&azidentity.WorkloadIdentityCredentialOptions{
			ClientOptions: options, ClientID: a.ClientID, TenantID: a.TenantID, TokenFilePath: a.TokenFile, DisableInstanceDiscovery: ownAuthority,
		})
	case AzureOAuth:
		c, err = azidentity.NewClientSecretCredential(a.TenantID, a.ClientID, a.ClientSecret,
			&azidentity.ClientSecretCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: ownAuthority})
	default:
		c, err = azidentity.NewDefaultAzureCredential(
			&azidentity.DefaultAzureCredentialOptions{ClientOptions: options, TenantID: a.TenantID, DisableInstanceDiscovery: ownAuthority})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot use the Azure AD credentials: %w", err)
	}
	scope := a.Scope
	if scope == "" {
		scope = in.scope
	}
	return &azureTripper{credential: c, scope: scope, next: next}, nil
}

// azureTripper adds a token to each request. The credential caches it until it expires.
type azureTripper struct {
	credential azcore.TokenCredential
	scope      string
	next       http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *azureTripper) RoundTrip(req *http.Request) (*http.Response, error) {
	token, err := t.credential.GetToken(req.Context(), policy.TokenRequestOptions{Scopes: []string{t.scope}})
	if err != nil {
		closeBody(req)
		return nil, fmt.Errorf("cannot get an Azure AD token: %w", err)
	}
	req = req.Clone(req.Context())
	req.Header.Set("Authorization", "Bearer "+token.Token)
	return t.next.RoundTrip(req)
}
