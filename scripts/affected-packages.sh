#!/usr/bin/env bash
# Prints the packages whose unit tests depend on some files, which may have been deleted: affected-packages.sh FILE...
#
# A file belongs to the nearest package above it, which may embed it or read it. A change of a test file affects that
# package alone. Any other change also affects each package that imports it, directly, indirectly or only in its tests.
set -euo pipefail
cd "$(dirname "$0")/.."

{
	printf 'file %s\n' "$@"
	# The dependencies of the test binary PACKAGE.test include those of the package and of its tests.
	go list -e -test -f 'package {{.ImportPath}} {{join .Deps " "}}' ./cmd/... ./internal/... ./pkg/...
} | awk -v module="$(go list -m)" '
	$1 == "file" { files[module "/" substr($0, 6)]; next }
	{ for (i = 2; i <= NF; i++) known[$i] }
	sub(/\.test$/, "", $2) { dependencies[$2] = $0 " " }
	END {
		for (file in files) {
			if (file == module "/go.mod" || file == module "/go.sum") everything = 1
			owner = file
			while (!(owner in known) && sub("/[^/]*$", "", owner)) continue
			if (file ~ /_test\.go$/) tests_changed[owner]; else changed[owner]
		}
		for (package in dependencies) {
			affected = everything || (package in tests_changed)
			for (owner in changed) if (index(dependencies[package], " " owner " ")) affected = 1
			if (affected) print package
		}
	}' | sort
