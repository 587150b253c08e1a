package app

import (
	"crypto/tls"

	"logstore/internal/certs"
	"logstore/pkg/config/componentconfig"
)

func (a *App) serverTLS(name string, c *certs.ServerConfig) (*tls.Config, error) {
	return certs.Server(name, *c, a.certs, a.logger.With("component", "tls"))
}

func (a *App) clientTLS(name string, c *componentconfig.ClientTLS) (*tls.Config, error) {
	return certs.Client(name, *c, a.certs, a.logger.With("component", "tls"))
}

// gossipTLS returns the configuration for client and server of gossip. With CAs of their own, members accept no other peers.
func (a *App) gossipTLS(g *componentconfig.GossipTLS) (*tls.Config, error) {
	c, err := a.clientTLS("gossip", &g.ClientTLS)
	if err != nil {
		return nil, err
	}
	if c.RootCAs != nil && !g.Insecure {
		c.ClientCAs, c.ClientAuth = c.RootCAs, tls.RequireAndVerifyClientCert
	}
	c.MinVersion, c.CipherSuites = g.MinVersion, g.CipherSuites
	return c, nil
}
