package deploy

import (
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
)

// dockerDNS is the address at which containers find Docker's DNS server.
const dockerDNS = "127.0.0.11"

// nameServer stands in for the DNS of Docker and of Kubernetes.
type nameServer struct {
	// addresses has the IPv4 addresses of each name, as []string.
	addresses sync.Map
}

func startNameServer(t *testing.T) *nameServer {
	t.Helper()
	conn, err := net.ListenPacket("udp", dockerDNS+":53")
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	s := &nameServer{}
	go func() {
		packet := make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(packet[:n]) != nil || len(m.Questions) != 1 {
				continue
			}
			s.answer(&m)
			if answer, err := m.Pack(); err == nil {
				_, _ = conn.WriteTo(answer, from)
			}
		}
	}()
	return s
}

// set gives a name its addresses. A name without addresses does not exist.
func (s *nameServer) set(name string, addresses ...string) { s.addresses.Store(name, addresses) }

// answer turns a query into its response.
func (s *nameServer) answer(m *dnsmessage.Message) {
	question := m.Questions[0]
	found, _ := s.addresses.Load(strings.TrimSuffix(question.Name.String(), "."))
	addresses, _ := found.([]string)
	m.Response = true
	if len(addresses) == 0 {
		m.RCode = dnsmessage.RCodeNameError
	}
	if question.Type != dnsmessage.TypeA {
		return
	}
	for _, address := range addresses {
		m.Answers = append(m.Answers, dnsmessage.Resource{
			Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET, TTL: 600},
			Body:   &dnsmessage.AResource{A: netip.MustParseAddr(address).As4()},
		})
	}
}
