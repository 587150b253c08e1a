package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// go test ignores a name in -run that matches nothing, so a renamed test would leave make test unnoticed.
func TestSmokeTestsExist(t *testing.T) {
	t.Parallel()
	list := regexp.MustCompile(`(?m)^smoke_tests='(.*)'`).FindStringSubmatch(readSource(t, "scripts/quick.sh"))
	require.NotNil(t, list)
	files, err := filepath.Glob(filepath.Join(root, "integration/*/*_test.go"))
	require.NoError(t, err)
	var sources strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		sources.Write(text)
	}
	for name := range strings.SplitSeq(list[1], "|") {
		require.Equal(t, 1, strings.Count(sources.String(), "\nfunc "+name+"("), name)
	}
}

// debianCommands stands in for Debian's commands. Version 2 of the package server would upgrade another package. Its
// installation enables a service, starts it if the policy allows that, and ends with the status APT_STATUS.
const debianCommands = `
apt-cache() { printf 'server | 2 | main\nserver | 1 | main\n'; }
apt-get() {
	case $* in
	*--simulate*server=1) printf 'Reading\n0 upgraded, 1 newly installed\n' ;;
	*--simulate*) printf 'Reading\n1 upgraded, 1 newly installed\n' ;;
	*)
		echo "installed ${!#}"
		ln -s server.service etc/systemd/new.service
		ln -s ../init.d/server etc/rc2.d/S01server
		if [[ ! -e usr/sbin/policy-rc.d ]] || usr/sbin/policy-rc.d; then echo started; fi
		return "$APT_STATUS"
	esac
}
update-rc.d() { [[ $2 == disable ]] && mv "etc/rc2.d/S01$1" "etc/rc2.d/K01$1"; }
`

func TestDebianPackagesLeaveServicesAlone(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ policy, aptStatus string }{
		"no policy":          {"", "0"},
		"policy that allows": {"#!/bin/sh\nexit 0\n", "0"},
		"apt-get fails":      {"", "100"},
	} {
		t.Run(name, func(t *testing.T) {
			c := checkoutWith(t, "install-debian-packages.sh")
			c.write("debian.sh", debianCommands)
			if tc.policy != "" {
				c.write("usr/sbin/policy-rc.d", tc.policy)
			}
			out, err := c.run("mkdir -p usr/sbin etc/systemd etc/rc2.d && ln -s old etc/systemd/old.service")
			require.NoError(t, err, out)

			out, err = c.run("DPKG_ROOT=. BASH_ENV=./debian.sh APT_STATUS=" + tc.aptStatus +
				" bash scripts/install-debian-packages.sh server")
			require.Equal(t, tc.aptStatus == "0", err == nil, out)
			require.Regexp(t, `^Installing .*: server\ninstalled server=1\n`, out)
			require.NotContains(t, out, "started")

			out, err = c.run("find etc -type l | sort && find usr -type f -exec cat {} +")
			require.NoError(t, err, out)
			require.Equal(t, "etc/rc2.d/K01server\netc/systemd/old.service\n"+tc.policy, out)
		})
	}
}
