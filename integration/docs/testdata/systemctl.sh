#!/bin/bash
# Stands in for systemd on the machines of TestPackagedRecipes. It runs logstore.service with the unit's user,
# directory, environment file and command, and with nothing of the caller's environment.
set -eu
setting() { sed -n "s/^$1=-\?//p" /usr/lib/systemd/system/logstore.service; }

stop() {
	[[ -e /run/logstore.pid ]] || return 0
	pid=$(cat /run/logstore.pid)
	kill "-$1" "$pid"
	while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
	rm /run/logstore.pid
}

start() {
	variables=()
	[[ ! -e $(setting EnvironmentFile) ]] || mapfile -t variables <"$(setting EnvironmentFile)"
	read -ra command <<<"$(setting ExecStart)"
	cd "$(setting WorkingDirectory)"
	env -i AWS_EC2_METADATA_DISABLED=true "${variables[@]}" \
		setpriv --reuid "$(setting User)" --regid "$(setting Group)" --init-groups "${command[@]}" \
		</dev/null >/run/logstore.log 2>&1 &
	echo $! >/run/logstore.pid
}

case $1 in
daemon-reload) ;;
start | enable) start ;;
stop) stop TERM ;;
kill) stop KILL ;;
restart | try-restart)
	stop TERM
	start
	;;
*) exit 2 ;;
esac
