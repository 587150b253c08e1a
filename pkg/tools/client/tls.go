package client

import (
	"crypto/tls"
	"flag"
	"fmt"

	promconfig "github.com/prometheus/common/config"
)

// TLSFlags are the flags of certificates, with logcli's names and variables.
type TLSFlags struct{ cfg promconfig.TLSConfig }

// Register adds the flags to a set.
func (f *TLSFlags) Register(set *flag.FlagSet) {
	*f = TLSFlags{}
	set.StringVar(&f.cfg.CAFile, "ca-cert", "",
		"`FILE` with the CA certificates to verify the store's certificate (or set $LOKI_CA_CERT_PATH)")
	set.StringVar(&f.cfg.CertFile, "cert", "", "`FILE` with a client certificate (or set $LOKI_CLIENT_CERT_PATH)")
	set.StringVar(&f.cfg.KeyFile, "key", "", "`FILE` with the client certificate's key (or set $LOKI_CLIENT_KEY_PATH)")
	set.StringVar(&f.cfg.ServerName, "tls-server-name", "",
		"server `NAME` to expect in the store's certificate, if it differs from the address")
	set.BoolVar(&f.cfg.InsecureSkipVerify, "tls-skip-verify", false,
		"skip verification of the store's certificate (or set $LOKI_TLS_SKIP_VERIFY)")
}

// Load reads the certificates of the flags, or of the environment where a flag is not set.
func (f *TLSFlags) Load(lookup func(string) (string, bool)) (*tls.Config, error) {
	cfg := f.cfg
	for to, name := range map[*string]string{&cfg.CAFile: "LOKI_CA_CERT_PATH", &cfg.CertFile: "LOKI_CLIENT_CERT_PATH", &cfg.KeyFile: "LOKI_CLIENT_KEY_PATH"} {
		if value, ok := lookup(name); ok && *to == "" {
			*to = value
		}
	}
	skip, _ := lookup("LOKI_TLS_SKIP_VERIFY")
	cfg.InsecureSkipVerify = cfg.InsecureSkipVerify || skip == "true" || skip == "1"
	conf, err := promconfig.NewTLSConfig(&cfg)
	if err != nil {
		return nil, fmt.Errorf("cannot use the certificates: %w", err)
	}
	return conf, nil
}
