#!/bin/sh
set -e
if { [ "$1" = remove ] || [ "$1" = 0 ]; } && [ -d /run/systemd/system ]; then # not before an upgrade
	systemctl disable --now logstore-push logstore
fi
# rpm removes the configuration with the package, and keeps no copy of a file that it has not installed itself.
config=/etc/logstore/logstore.yaml
if [ "$1" = 0 ] && [ -f $config ] && ! cmp -s $config /usr/share/logstore/logstore.yaml; then
	cp -p $config $config.rpmsave
fi
