package ring

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLoopbackAddressAmongMachines(t *testing.T) {
	// No machine has this address, which is reserved for documentation. The network of the test is in memory.
	const elsewhere = "203.0.113.7"
	for name, tc := range map[string]struct {
		gossip, calls, join string
		errors              int
	}{
		"both addresses": {gossip: "127.0.0.1", calls: ":9095", join: elsewhere, errors: 1},
		"only gossip":    {gossip: "::1", calls: "10.0.0.2:9095", join: elsewhere, errors: 1},
		"only calls":     {calls: "localhost:9095", join: elsewhere, errors: 1},
		"one machine":    {gossip: "127.0.0.1", calls: ":9095", join: "127.0.0.2"},
		"no loopback":    {calls: ":9095", join: elsewhere},
	} {
		inBubble(t, func(t *testing.T, n *fakeNetwork) {
			cfg := testConfig(n, 1)
			cfg.Addr = tc.calls
			cfg.Gossip.AdvertiseAddr = tc.gossip
			cfg.Gossip.Join = []string{tc.join}
			member := launch(t, cfg)
			time.Sleep(time.Minute)
			require.Equal(t, tc.errors, strings.Count(member.log.String(), "remove it from instance_addr"), name)
			member.end()
		})
	}
}
