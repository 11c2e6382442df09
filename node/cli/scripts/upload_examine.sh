# SPDX-License-Identifier: Apache-2.0
# Arguments: DESTINATION NAME INTO_DIRECTORY IS_TREE
# The first step of sf cp to a guest. Chooses the path of the copy as cp does, and changes to its directory. The source
# is called NAME. The last two arguments are true or false.
#
# Prints the record "UID GID UMASK PATH", and then examines that path and its directory. Each record ends with two
# slashes and a newline, which no normalized path contains. sf may then call the functions below, in the same shell.
# It ends with upload_file.sh or upload_tree.sh.
set -f
user=$(id -u)

columns() { printf '%s %s %s %s ' "$1" "$2" "$3" "$4"; }

# examine PATH...: prints the record "MODE LINKS UID GID PATH" for each path that exists, and then "locked PATH" for each
# that the user may not write. Not every guest has a stat that does this with one process.
examine() {
  stat -c '%A %h %u %g %n//' "$@" || stat -c %h / >/dev/null || for path; do
    if test -e "$path" || test -h "$path"; then
      # shellcheck disable=SC2046  # the columns are separate words
      columns $(ls -ldn "$path")
      printf '%s//\n' "$path"
    fi
  done
  test "$user" = 0 || for path; do
    if test -d "$path"; then test -w "$path/."; else test -w "$path" || test ! -e "$path"; fi ||
      printf 'locked %s//\n' "$path"
  done
} 2>/dev/null

# follow LINK: prints a line with its final target, if that exists.
follow() { test -e "$1" && readlink -f "$1"; }

to=$1 name=$2 into_directory=$3 is_tree=$4
if $into_directory; then mkdir -p "$to" || exit; fi
if test -d "$to"; then to=$to/$name; fi
if $is_tree; then
  test -d "${to%/*}/" || mkdir -p "${to%/*}" || exit
  if test -d "$to/."; then to=$to/.; fi
fi
cd -P "${to%/*}/" || exit
to=./${to##*/}
printf '%s %s %s %s//\n' "$user" "$(id -g)" "$(umask)" "${PWD%/}${to#.}"
if test -e "$to" || test -h "$to"; then examine . "$to"; else examine .; fi
