#!/usr/bin/env bash
# Builds what people install, for each processor that is named: package.sh VERSION DIRECTORY [amd64|arm64...]
# That is a .deb, a .rpm, a .tar.gz, and an image that docker load and podman load take. BINARY names a binary that is built already.
# GZIP_LEVEL=1 makes larger files in a fraction of the time.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$1 out=$2
shift 2
# 2.49.2 depends on a version of github.com/anchore/ar that could not be downloaded.
nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$out"
out=$(cd "$out" && pwd)
number=${version#v} # A tag has a v that packages do not want.
if [[ $number != [0-9]*.[0-9]* ]]; then
	echo "package: dpkg and rpm cannot sort the version \"$version\": use one such as $(scripts/version.sh)" >&2
	exit 2
fi

if [[ -n ${BINARY:-} ]]; then
	cp "$BINARY" "$stage/here"
else
	go build -o "$stage/here" ./cmd/logstore # runs on this machine, whatever is built
fi
"$stage/here" manual | gzip -n9 >"$stage/logstore.1.gz"
for shell in bash zsh fish; do "$stage/here" completion $shell >"$stage/completion.$shell"; done

cp deploy/package/nfpm.yaml "$stage/"
if [[ -n ${GZIP_LEVEL:-} ]]; then
	printf '%s: {compression: "gzip:%d"}\n' deb "$GZIP_LEVEL" rpm "$GZIP_LEVEL" >>"$stage/nfpm.yaml"
fi
compress() { gzip -n "-${GZIP_LEVEL:-6}"; }

for arch in "$@"; do
	if [[ -n ${BINARY:-} ]]; then
		cp "$BINARY" "$stage/logstore"
	else
		GOOS=linux GOARCH=$arch make -s build VERSION="$version" BIN="$stage"
	fi
	scripts/notices.sh "$stage/logstore" "$stage/THIRD-PARTY-NOTICES"
	for format in deb rpm; do
		STAGE=$stage ARCH=$arch VERSION=$number GOARCH='' go run "$nfpm" package -f "$stage/nfpm.yaml" -p $format -t "$out" >/dev/null
	done
	scripts/documents.sh "$stage/tar/logstore"
	cp "$stage/logstore" "$stage"/{logstore.1.gz,completion.*,THIRD-PARTY-NOTICES} LICENSE deploy/package/{logstore.yaml,logstore.service,logstore-push.service,logstore-push.env} "$stage/tar/logstore/"
	tar -C "$stage/tar" --owner=0 --group=0 --mode=go=rX -cf - logstore | compress >"$out/logstore_${version}_linux_$arch.tar.gz"
	scripts/image.sh archive "$stage/logstore" "$arch" "$version" | compress >"$out/logstore_${version}_linux_$arch.image.tar.gz"
done
ls -lh "$out" | awk 'NR > 1 { print $5, $9 }'
