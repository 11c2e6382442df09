# SPDX-License-Identifier: Apache-2.0
# Defines pack, unpack and print_roots. node/cli/files/transfer.cc knows two exit statuses:
#   127   the guest has no tar
#   99    tar has filled a file with zeros, because it could not read all of it
command -v tar >/dev/null || exit 127

# Unpacks standard input with its exact modes, and ends the shell. BusyBox's tar obeys -p only for root.
unpack() {
  umask 0
  exec tar -xpof -
}

# print_roots PATH: precedes the archive of PATH, so that sf can tell which links point into it. For a directory, it
# prints the logical and the physical path. A zero byte ends each path, and the list.
print_roots() (
  cd "$1" 2>/dev/null && printf '%s\000' "$PWD" && cd -P . && printf '%s\000' "$PWD"
  printf '\000'
)

# pack FILE...: prints an archive.
# The status 1 is an error of BusyBox's tar. GNU's also has it for a directory that is in use, so the messages decide.
# Without the option, GNU's tar reads a backslash in a name as an escape.
pack() {
  { said=$(LC_ALL='' LC_MESSAGES=C TAR_OPTIONS=--no-unquote tar -cf - "$@" 2>&1 >&3); } 3>&1
  status=$?
  test -z "$said" || printf '%s\n' "$said" >&2
  case $said in *'padding with zeros'* | *'Read error at byte'*) return 99 ;; esac
  test $status = 1 || return $status
  printf '%s\n' "$said" |
    grep -qvE ': (file changed as we read it|File removed before we read it|socket ignored)$'
  test $? = 1
}
