#!/usr/bin/env bash
# Prints the version of this checkout. A commit with the tag v0.8.0 is 0.8.0. Any other is the last release with a
# suffix, such as 0.7.0+20261229185138.107.g4caee5cf:
#   - the time of the newest commit in UTC, which shallow clones and a plain go build know, too;
#   - the number of commits since the release, which orders the commits of one second;
#   - the commit, and .dirty if files were changed.
# That is a semantic version, and dpkg and rpm sort it above all earlier builds and below the next release.
# cmd/logstore/version.go makes the same form for a plain go build.
set -euo pipefail
cd "$(dirname "$0")/.."
export TZ=UTC
read -r release base < <(tail -n 1 cmd/logstore/releases.txt)

# Without git, the newest source file stands for the commit. git archive gives all files the time of their commit.
if [[ ! -e .git ]] || ! commit=$(git rev-parse --short=8 HEAD 2>/dev/null); then
	newest=go.mod
	while read -r file; do
		if [[ $file -nt $newest ]]; then newest=$file; fi
	done < <(find cmd internal pkg -type f -newer go.mod 2>/dev/null)
	echo "$release+$(date -r "$newest" +%Y%m%d%H%M%S).0.nogit"
	exit
fi

# A tag counts unless the list has a later release. Among the tags of one commit, v1.0.0 is later than v1.0.0-rc.1.
if tag=$(git describe --tags --abbrev=0 --match 'v[0-9]*.[0-9]*.[0-9]*' 2>/dev/null); then
	tag=$(git -c versionsort.suffix=- tag --points-at "$tag^{commit}" --sort=v:refname 'v[0-9]*.[0-9]*.[0-9]*' | tail -n 1)
	if ! git merge-base --is-ancestor "$tag" "$base^" 2>/dev/null; then
		release=${tag#v} base=$tag
	fi
fi

range=HEAD # A shallow clone may lack the release.
if git cat-file -e "$base^{commit}" 2>/dev/null; then range=$base..HEAD; fi
count=$(git rev-list --count "$range")
dirty=$(git status --porcelain --untracked-files=no)
if ((count == 0)) && [[ -z $dirty ]]; then
	echo "$release"
	exit
fi

# The newest of all times, so that a commit from a machine with a slow clock does not sort below its parent.
times=(git log --no-show-signature --format=%cd --date=format-local:%Y%m%d%H%M%S)
time=$({ "${times[@]}" -1 && "${times[@]}" "$range"; } | sort | tail -n 1)
echo "$release+$time.$count.g$commit${dirty:+.dirty}"
