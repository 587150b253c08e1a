#!/bin/sh
set -e
if { [ "$1" = remove ] || [ "$1" = 0 ]; } && [ -d /run/systemd/system ]; then # not before an upgrade
	systemctl disable --now logstore-push logstore
fi
