#!/usr/bin/env bash
# Installs a .deb as people do, in a copy of this system that is gone afterwards, and uses it there: package-test.sh FILE. As root.
set -euo pipefail
umask 022 # The user of the store must be able to enter the root of the copy.
deb=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work"/{upper,work,root}
cat >"$work/inside" <<'END'
set -euo pipefail
export PATH=/usr/bin:/bin:/usr/sbin:/sbin HOME=/root
ip link set lo up
cd /
dpkg -i /tmp/logstore.deb
test "$(stat -c %a:%U:%G /etc/logstore/logstore.yaml)" = 640:root:logstore
gunzip -c /usr/share/man/man1/logstore.1.gz >/tmp/page
grep -q '^.SH COMMANDS' /tmp/page
bash -c 'source /usr/share/bash-completion/completions/logstore'
logstore config check -offline /etc/logstore/logstore.yaml >/dev/null
# As the unit does: its user, its directory, its command.
command=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/logstore.service)
setpriv --reuid logstore --regid logstore --init-groups $command >/tmp/store.log 2>&1 &
store=$!
for _ in $(seq 300); do
	logstore health >/dev/null 2>&1 && break
	kill -0 $store || { cat /tmp/store.log; exit 1; }
	sleep 0.1
done
echo 'level=error msg="card refused"' | logstore push -q -label app=shop
logstore query refused | grep 'card refused'
echo '2009-03-04 10:00:00 an old line' | logstore push -q -input=log -label app=old
# The unit of push -follow, with its environment file. systemd splits the variable into words, but expands no pattern.
install -d -o logstore -m 700 /var/lib/logstore-push
echo 'followed by the unit' >/var/log/package-test.log
command=$(sed -n 's/%H/machine/; s/^ExecStart=//p' /usr/lib/systemd/system/logstore-push.service)
setpriv --reuid logstore --regid logstore --init-groups bash -afc "$(cat /etc/default/logstore-push)"$'\n'"exec $command" &
follower=$!
for _ in $(seq 300); do
	logstore query -q -fail-if-empty '{host="machine", service_name="package-test"}' && break
	sleep 0.1
done | grep 'followed by the unit'
kill $follower
wait $follower
test -s /var/lib/logstore-push/positions.json
kill $store
wait $store
test -d /var/lib/logstore/chunks
dpkg --purge logstore
test ! -e /usr/bin/logstore
test -d /var/lib/logstore/chunks # logs stay
test ! -e /etc/logstore
# Earlier releases packaged the configuration. An upgrade keeps it and asks nothing, whether it was edited or not.
mkdir -p /tmp/old/DEBIAN /tmp/old/etc/logstore
printf '%s\n' 'Package: logstore' 'Version: 0~' 'Architecture: all' 'Maintainer: none' 'Description: old' >/tmp/old/DEBIAN/control
echo /etc/logstore/logstore.yaml >/tmp/old/DEBIAN/conffiles
echo 'auth_enabled: false' >/tmp/old/etc/logstore/logstore.yaml
dpkg-deb --nocheck -b /tmp/old /tmp/old.deb
for edit in '' '# edited'; do
	dpkg --no-triggers --force-unsafe-io -i /tmp/old.deb
	printf %s "$edit" >>/etc/logstore/logstore.yaml
	cp /etc/logstore/logstore.yaml /tmp/before.yaml
	dpkg --no-triggers --force-unsafe-io -i /tmp/logstore.deb </dev/null
	cmp /etc/logstore/logstore.yaml /tmp/before.yaml
	dpkg --no-triggers --force-unsafe-io --purge logstore
done
END
# Namespaces of its own: mounts, network with loopback alone, processes.
unshare -m -n -p -f --kill-child --propagation private bash -euo pipefail -c '
	mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
	for dir in dev tmp run; do mount -t tmpfs tmpfs "$1/root/$dir"; done
	mount --bind /dev/null "$1/root/dev/null" 2>/dev/null || { mknod -m 666 "$1/root/dev/null" c 1 3; mknod -m 444 "$1/root/dev/urandom" c 1 9; }
	mount -t proc proc "$1/root/proc"
	cp "$2" "$1/root/tmp/logstore.deb"; cp "$1/inside" "$1/root/tmp/inside"
	env -i PATH=/usr/bin:/bin:/usr/sbin:/sbin chroot "$1/root" bash /tmp/inside
' package "$work" "$deb"
echo "the package was installed, used, upgraded and removed"
