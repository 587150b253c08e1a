#!/usr/bin/env bash
# Prints the source files that the checks for new code apply to: all that scripts/old-files.txt does not list.
# Fails if the list names a file that does not exist, or if the list has grown.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/.."
list=scripts/old-files.txt

# all_files prints the files of a checkout, tracked or not, or the files of a source archive.
all_files() {
	if [[ -e .git ]]; then
		git -c core.quotePath=false ls-files --cached --others --exclude-standard
	else
		find . \( -name node_modules -o -path ./bin -o -path ./data -o -path ./dist \) -prune -o -type f -print |
			cut -c 3-
	fi
}

# sources prints the files that a linter exists for. The go command ignores testdata, and the built page is generated.
sources() {
	local file
	all_files | while IFS= read -r file; do
		[[ -f $file ]] || continue
		case $file in
		pkg/api/ui/dist/* | */testdata/*.go) ;;
		*.go | *.sh | *.bash | *.ts | *.tsx | *.mts | *.cts | *.js | *.jsx | *.mjs | *.cjs | *.css) echo "$file" ;;
		*) if [[ -x $file ]] && grep -qIE '^#!.*[/ ](ba|da)?sh( |$)' <(head -n 1 "$file"); then echo "$file"; fi ;;
		esac
	done | sort -u
}

old_files() { sed '/^#/d; /^$/d' "$list" | sort -u; }

# shortest_length prints the smallest number of lines that the list has had in the commits that are at hand.
shortest_length() {
	[[ -e .git ]] || return 0
	git log --format="%H:$list" --diff-filter=AM -- "$list" | while read -r version; do
		git show "$version" | sed '/^#/d; /^$/d' | wc -l
	done | sort -n | sed -n 1p
}

present=$(sources)
stale=$(comm -13 <(echo "$present") <(old_files))
if [[ -n $stale ]]; then
	echo "$list names files that do not exist. Remove their lines, or correct the path of a moved file:" >&2
	echo "$stale" >&2
	exit 1
fi
length=$(old_files | wc -l)
shortest=$(shortest_length)
if [[ -n $shortest ]] && ((length > shortest)); then
	echo "$list has grown from $((shortest)) to $((length)) files. Make new files pass the checks instead." >&2
	exit 1
fi
comm -23 <(echo "$present") <(old_files)
