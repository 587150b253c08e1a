#!/usr/bin/env bash
# Builds the binary of an earlier commit, which prints the commit as its version: build-release.sh COMMIT FILE
set -euo pipefail
(($# == 2)) || { echo "usage: build-release.sh COMMIT FILE" >&2 && exit 2; }
top=$(dirname "$0")/..
if ! git -C "$top" cat-file -e "$1^{commit}" 2>/dev/null; then
	echo "build-release: commit $1 is not here; in a shallow clone run git fetch --unshallow" >&2
	exit 1
fi

source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git -C "$top" archive "$1" | tar -x -C "$source"
# With the compiler flags of the Makefile, Go's cache has the dependencies already.
CGO_ENABLED=0 go -C "$source" build -trimpath -gcflags=all=-dwarf=false -ldflags "-s -w -X main.version=$1" ./cmd/logstore
mv "$source/logstore" "$2"
