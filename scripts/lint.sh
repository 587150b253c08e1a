#!/usr/bin/env bash
# Runs the formatters and linters on the whole tree, or on some files and their Go packages: lint.sh [FILE...]
# Paths are relative to the root of the checkout. New files (see new-files.sh) get more checks than old files.
# All checks run, also after one has failed. A check whose program is not installed is reported as skipped.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/.."
root=$PWD
# Only the go command itself may be in PATH, without gofmt.
PATH=$root/bin:$root/ui/node_modules/.bin:$PATH:$(go env GOROOT)/bin
# The linters for new Go files. Their settings are in .golangci.yml.
strict=gocritic,lll,revive

command -v golangci-lint >/dev/null || { echo "lint: golangci-lint is not installed: run make tools" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

failed=()
# check NAME COMMAND... runs a command, and records the name if the command fails.
check() { "${@:2}" || failed+=("$1"); }

# check_web NAME COMMAND... is check for a program among the npm packages of the page.
check_web() {
	if ! command -v node >/dev/null; then
		check "$1" ./scripts/skip.sh lint "$1" "needs node"
	elif [[ ! -x ui/node_modules/.bin/$1 ]]; then
		check "$1" ./scripts/skip.sh lint "$1" "needs the npm packages, which make tools installs with Node.js 26 or later"
	else
		check "$@"
	fi
}

# module_of prints the directory of the Go module that a file belongs to.
module_of() {
	local dir
	dir=$(dirname "$1")
	until [[ $dir == . || -f $dir/go.mod ]]; do dir=$(dirname "$dir"); done
	echo "$dir"
}

# packages_of prints the directories of Go files, as far as the directories still have Go files.
packages_of() {
	local file
	for file; do
		if compgen -G "$(dirname "$file")/*.go" >/dev/null; then echo "./$(dirname "$file")"; fi
	done | sort -u
}

# Build constraints decide which files are read and which code is unused, so all machines lint for one platform.
golangci() { GOOS=linux GOARCH=amd64 golangci-lint run --config "$root/.golangci.yml" --allow-serial-runners "$@"; }

check_gofmt() {
	local files
	files=$(gofmt -l "$@") || return
	[[ -z $files ]] || { printf '%s\nRun gofmt -w on the files above.\n' "$files"; return 1; }
}

# check_new_go MODULE FILE... lints new files of one module. golangci-lint reads whole packages, and a patch that adds
# the new files tells it which findings to report.
check_new_go() (
	local module=$1 file package packages=() linters=--enable
	shift
	cd "$module"
	set -- "${@#"$module"/}"
	for file; do diff -u -L /dev/null -L "b/$file" /dev/null "$file" || true; done >"$work/new.patch"
	# The basic linters have already seen all files of the main module.
	[[ $module != . ]] || linters=--enable-only
	while IFS= read -r package; do packages+=("$package"); done < <(packages_of "$@")
	golangci "$linters" "$strict" --new-from-patch "$work/new.patch" --whole-files "${packages[@]}"
)

check_new_web() {
	biome check --error-on-warnings "$@" ||
		{ echo "To format a file and apply safe fixes: ui/node_modules/.bin/biome check --write FILE"; return 1; }
}

check_new_shell() {
	if command -v shellcheck >/dev/null; then
		shellcheck --external-sources --source-path=SCRIPTDIR "$@"
	else
		./scripts/skip.sh lint shellcheck "needs shellcheck"
	fi
}

./scripts/new-files.sh >"$work/new"
if (($# == 0)); then
	check gofmt check_gofmt cmd pkg internal integration deploy bench
	check golangci-lint golangci ./...
	# Only this package has files with the tag. For the whole tree, the tag would compile all its importers again.
	check "golangci-lint (tag shortcuts)" golangci --build-tags shortcuts --enable "$strict" ./internal/shortcut
	check_web tsc tsc --noEmit -p ui
else
	printf '%s\n' "${@#./}" | sort -u >"$work/chosen"
	comm -12 "$work/chosen" "$work/new" >"$work/both"
	mv "$work/both" "$work/new"
	existing=() packages=()
	while IFS= read -r file; do
		[[ $file == *.go && $file != */testdata/* ]] || continue
		[[ ! -f $file ]] || existing+=("$file")
		[[ $(module_of "$file") != . ]] || packages_of "$file"
	done <"$work/chosen" >"$work/packages"
	while IFS= read -r package; do packages+=("$package"); done < <(sort -u "$work/packages")
	((${#existing[@]} == 0)) || check gofmt check_gofmt "${existing[@]}"
	((${#packages[@]} == 0)) || check golangci-lint golangci "${packages[@]}"
	if grep -q '^ui/' "$work/chosen"; then check_web tsc tsc --noEmit -p ui; fi
fi

web_files=() shell_files=()
while IFS= read -r file; do
	case $file in
	*.go) echo "$(module_of "$file") $file" ;;
	*.ts | *.tsx | *.[mc]ts | *.js | *.jsx | *.[mc]js | *.css) web_files+=("$file") ;;
	*) shell_files+=("$file") ;;
	esac
done <"$work/new" >"$work/go-files"
modules=$(cut -d ' ' -f 1 "$work/go-files" | sort -u)
for module in $modules; do
	files=()
	while read -r owner file; do [[ $owner != "$module" ]] || files+=("$file"); done <"$work/go-files"
	check "golangci-lint (new files of $module/go.mod)" check_new_go "$module" "${files[@]}"
done
((${#web_files[@]} == 0)) || check_web biome check_new_web "${web_files[@]}"
((${#shell_files[@]} == 0)) || check shellcheck check_new_shell "${shell_files[@]}"

if ((${#failed[@]})); then
	printf 'lint: failed: %s\n' "${failed[@]}" >&2
	exit 1
fi
