#!/bin/sh
set -e
config=/etc/logstore/logstore.yaml
if [ ! -e $config ] && [ ! -L $config ]; then
	install -m 640 -g logstore /usr/share/logstore/logstore.yaml $config
fi
# Where systemd does not run, as in a container, there is nothing to start.
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	if [ "$1" = configure ] && [ -z "$2" ] || [ "$1" = 1 ]; then # the first installation, as dpkg and rpm say it
		systemctl enable --now logstore
	else
		systemctl try-restart logstore logstore-push
	fi
	echo "logstore runs: its page is http://localhost:3100/ui/, its configuration /etc/logstore/logstore.yaml"
else
	echo "Start logstore with: logstore -config.file=/etc/logstore/logstore.yaml"
fi
