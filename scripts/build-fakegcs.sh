#!/usr/bin/env bash
# Builds bin/fakegcs, a server of Google Cloud Storage for tests. The tag leaves out what Google's library needs for gRPC alone.
set -euo pipefail
cd "$(dirname "$0")/../integration/harness/fakegcs"
mkdir -p ../../../bin
temp=$(mktemp ../../../bin/.fakegcs-XXXXXX)
trap 'rm -f "$temp"' EXIT
CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -tags disable_grpc_modules -o "$temp" .
chmod 755 "$temp"
mv "$temp" ../../../bin/fakegcs
