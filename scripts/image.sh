#!/usr/bin/env bash
# Makes the image's file system, and the whole image where there is no Docker. Both go to the standard output:
#   image.sh files BINARY              the file system, as a tar archive; the Dockerfile unpacks it
#   image.sh archive BINARY ARCH TAG   an archive for docker load, with the settings of the Dockerfile's last stage
# "image.sh zones DIRECTORY" writes only the time zones. They come from tzdata.zi in $TZDIR or /usr/share/zoneinfo.
set -euo pipefail
top=$(dirname "$0")/..
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# zones compiles this machine's time zones into a directory, unless they are older than those in the binary, which they
# would override. Unlike the compiled files of some systems, the source has all names, such as Canada/Pacific.
zones() {
	local source=${TZDIR:-/usr/share/zoneinfo}/tzdata.zi zic ours theirs
	zic=$(PATH=$PATH:/usr/sbin command -v zic) || true
	ours=$(sed -n '1s/^# version \([0-9]\{4\}[a-z]\)/\1/p' "$source") || true
	theirs=$(sed -n 's/^DATA=//p' "$(go env GOROOT)/lib/time/update.bash") || true
	if [[ -z $zic || -z $ours || -z $theirs || $ours < $theirs ]]; then
		echo "image: it has only Go's time zones (${theirs:-unknown version}), which may be outdated:" \
			"install zic and a current tzdata ($source is ${ours:-missing or has no version})" >&2
		return
	fi
	(umask 022 && "$zic" -b fat -d "$1" "$source")
	echo "$ours" >"$work/+VERSION"
	install -m 644 "$work/+VERSION" "$1/"
}

# layer writes the file system around a binary to $work/layer.tar. Loki's image has its program, data and configuration
# at the same paths, so that the mounts and commands of a Compose file stay valid.
layer() {
	local root=$work/root certificates=/etc/ssl/certs/ca-certificates.crt
	install -d -m 755 "$root"/{,usr,usr/bin,usr/share,usr/share/doc,usr/share/doc/logstore,etc,etc/ssl,etc/ssl/certs,etc/loki,loki}
	# Any user may create ./data, the default of common.path_prefix. Docker copies this mode to a new volume.
	install -d -m 1777 "$root/data"
	# Docker looks up the names of "user:" here. Each has the group 0 and the home /, as a user without an entry has.
	printf '%s:x:%d:%d::/:/sbin/nologin\n' root 0 0 loki 10001 0 nobody 65534 0 >"$root/etc/passwd"
	printf '%s:x:%d:%s\n' root 0 '' loki 10001 loki nobody 65534 nobody nogroup 65534 '' >"$root/etc/group"
	chmod 644 "$root"/etc/{passwd,group}
	install -d -m 1777 "$root/tmp"
	install -m 755 "$1" "$root/usr/bin/logstore"
	ln -s logstore "$root/usr/bin/loki"
	install -m 644 "$top/deploy/local-config.yaml" "$root/etc/loki/"
	bash "$top/scripts/notices.sh" "$1" "$work/THIRD-PARTY-NOTICES"
	install -m 644 "$top/LICENSE" "$work/THIRD-PARTY-NOTICES" "$root/usr/share/doc/logstore/"
	if [[ -f $certificates ]]; then
		install -m 644 "$certificates" "$root$certificates"
	else
		echo "image: this machine has no $certificates, so the image trusts no authority" >&2
	fi
	zones "$root/usr/share/zoneinfo"
	local tar=(tar -C "$root" --sort=name --mtime=@0 --numeric-owner --hard-dereference -f "$work/layer.tar")
	"${tar[@]}" --owner=0 --group=0 --exclude=./data --exclude=./loki -c .
	"${tar[@]}" --owner=10001 --group=10001 -r ./data ./loki
}

# health_check prints the arguments of the instruction HEALTHCHECK as JSON.
health_check() {
	local option seconds
	local -A keys=([--interval]=Interval [--timeout]=Timeout [--start-period]=StartPeriod)
	printf '{'
	for option in ${1%% CMD *}; do
		seconds=${option#*=}
		case $option in
		--retries=*) printf '"Retries":%d,' "${option#*=}" ;;
		*) printf '"%s":%d000000000,' "${keys[${option%=*}]}" "${seconds%s}" ;;
		esac
	done
	printf '"Test":["CMD",%s}' "${1#* CMD [}"
}

# list prints each word of a text in a format, with commas between the words.
list() {
	local word out=()
	for word in $2; do out+=("${1/WORD/$word}"); done
	local IFS=,
	echo "${out[*]}"
}

# settings prints the instructions of the Dockerfile's last stage as members of a JSON object, one on a line. Each
# instruction may be there once.
settings() {
	local instruction arguments
	sed '1,/^FROM scratch/d' "$top/Dockerfile" | while read -r instruction arguments; do
		case $instruction in
		'' | '#'* | COPY) ;;
		ENV) echo "\"Env\":[$(list '"WORD"' "$arguments")]" ;;
		USER) echo "\"User\":\"$arguments\"" ;;
		WORKDIR) echo "\"WorkingDir\":\"$arguments\"" ;;
		VOLUME) echo "\"Volumes\":{$(list '"WORD":{}' "$arguments")}" ;;
		EXPOSE) echo "\"ExposedPorts\":{$(list '"WORD/tcp":{}' "$arguments")}" ;;
		ENTRYPOINT) echo "\"Entrypoint\":$arguments" ;;
		HEALTHCHECK) printf '"Healthcheck":' && health_check "$arguments" && echo ;;
		*) echo "image: cannot translate the instruction $instruction of the Dockerfile" >&2 && exit 1 ;;
		esac
	done
}

case ${1:-}/$# in
files/2)
	layer "$2"
	cat "$work/layer.tar"
	;;
zones/2) zones "$2" ;;
archive/4)
	layer "$2"
	config=$(settings | paste -s -d , -)
	id=$(sha256sum "$work/layer.tar" | cut -d ' ' -f 1)
	cat >"$work/config.json" <<-JSON
		{"architecture":"$3","os":"linux","created":"1970-01-01T00:00:00Z",
		"rootfs":{"type":"layers","diff_ids":["sha256:$id"]},"config":{$config}}
	JSON
	tag=${4//+/_} # The tag of an image cannot have a plus.
	cat >"$work/manifest.json" <<-JSON
		[{"Config":"config.json","RepoTags":["logstore:$tag","logstore:latest"],"Layers":["layer.tar"]}]
	JSON
	tar -C "$work" -cf - manifest.json config.json layer.tar
	;;
*)
	echo "usage: image.sh files BINARY | archive BINARY ARCH TAG | zones DIRECTORY" >&2
	exit 2
	;;
esac
