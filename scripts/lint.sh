#!/usr/bin/env bash
# Runs the formatters and linters on the whole tree, or on some files and their Go packages: lint.sh [FILE...]
# Paths are relative to the root of the checkout. New files (see new-files.sh) get more checks than old files.
# All checks run, also after one has failed.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/.."
root=$PWD
PATH=$root/bin:$root/ui/node_modules/.bin:$PATH
# The linters for new Go files. Their settings are in .golangci.yml.
strict=gocritic,lll,revive

for tool in golangci-lint shellcheck tsc biome; do
	command -v "$tool" >/dev/null || { echo "lint: $tool is not installed: run make tools" >&2; exit 1; }
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

failed=()
# check NAME COMMAND... runs a command, and records the name if the command fails.
check() { "${@:2}" || failed+=("$1"); }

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

golangci() { golangci-lint run --config "$root/.golangci.yml" --allow-serial-runners "$@"; }

check_gofmt() {
	local files
	files=$(gofmt -l "$@") || return
	[[ -z $files ]] || { printf '%s\nRun gofmt -w on the files above.\n' "$files"; return 1; }
}

# check_new_go MODULE FILE... lints new files of one module. golangci-lint reads whole packages, and a patch that adds
# the new files tells it which findings to report.
check_new_go() (
	local module=$1 file packages linters=--enable
	shift
	cd "$module"
	set -- "${@#"$module"/}"
	for file; do diff -u -L /dev/null -L "b/$file" /dev/null "$file" || true; done >"$work/new.patch"
	# The basic linters have already seen all files of the main module.
	[[ $module != . ]] || linters=--enable-only
	mapfile -t packages < <(packages_of "$@")
	golangci "$linters" "$strict" --new-from-patch "$work/new.patch" --whole-files "${packages[@]}"
)

check_new_web() {
	biome check --error-on-warnings "$@" ||
		{ echo "To format a file and apply safe fixes: ui/node_modules/.bin/biome check --write FILE"; return 1; }
}

./scripts/new-files.sh >"$work/new"
if (($# == 0)); then
	check gofmt check_gofmt cmd pkg internal integration deploy bench
	check golangci-lint golangci ./...
	check tsc tsc --noEmit -p ui
else
	printf '%s\n' "${@#./}" | sort -u >"$work/chosen"
	comm -12 "$work/chosen" "$work/new" >"$work/both"
	mv "$work/both" "$work/new"
	existing=() in_main_module=()
	while IFS= read -r file; do
		[[ $file == *.go && $file != */testdata/* ]] || continue
		[[ ! -f $file ]] || existing+=("$file")
		[[ $(module_of "$file") != . ]] || in_main_module+=("$file")
	done <"$work/chosen"
	mapfile -t packages < <(packages_of "${in_main_module[@]}")
	((${#existing[@]} == 0)) || check gofmt check_gofmt "${existing[@]}"
	((${#packages[@]} == 0)) || check golangci-lint golangci "${packages[@]}"
	if grep -q '^ui/' "$work/chosen"; then check tsc tsc --noEmit -p ui; fi
fi

declare -A go_files=()
web_files=() shell_files=()
while IFS= read -r file; do
	case $file in
	*.go) go_files[$(module_of "$file")]+=$file$'\n' ;;
	*.ts | *.tsx | *.[mc]ts | *.js | *.jsx | *.[mc]js | *.css) web_files+=("$file") ;;
	*) shell_files+=("$file") ;;
	esac
done <"$work/new"
for module in "${!go_files[@]}"; do
	mapfile -t files < <(printf %s "${go_files[$module]}")
	check "golangci-lint (new files of $module/go.mod)" check_new_go "$module" "${files[@]}"
done
((${#web_files[@]} == 0)) || check biome check_new_web "${web_files[@]}"
((${#shell_files[@]} == 0)) || check shellcheck shellcheck --external-sources --source-path=SCRIPTDIR "${shell_files[@]}"

if ((${#failed[@]})); then
	printf 'lint: failed: %s\n' "${failed[@]}" >&2
	exit 1
fi
