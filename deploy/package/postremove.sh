#!/bin/sh
set -e
if [ "$1" = purge ]; then
	rm -f /etc/logstore/logstore.yaml
fi
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
fi
# Logs stay in /var/lib/logstore, also after a purge: remove the directory if nobody wants them.
