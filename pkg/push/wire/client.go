package wire

import "net/netip"

// Client says who has sent a push. It never holds a credential, nor any text that the client has chosen.
type Client struct {
	// Address is the peer of the connection, or the client that this peer has named in X-Forwarded-For.
	Address netip.Addr `json:"address,omitzero"`
	// Via is the peer of the connection if Address is from X-Forwarded-For, which anybody can write.
	Via netip.Addr `json:"via,omitzero"`
	// User is set only if the credentials were valid.
	User string `json:"user,omitempty"`
}

// String returns a text such as "10.1.2.3 via 10.0.0.1 as alloy". It is empty for the zero Client.
func (c Client) String() string {
	if !c.Address.IsValid() {
		return c.User
	}
	text := c.Address.String()
	if c.Via.IsValid() {
		text += " via " + c.Via.String()
	}
	if c.User != "" {
		text += " as " + c.User
	}
	return text
}
