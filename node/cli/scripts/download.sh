# SPDX-License-Identifier: Apache-2.0
# Arguments: SOURCE PARENT NAME
# For sf cp: prints an archive of SOURCE, which is NAME in the directory PARENT, or nothing if it does not exist.
# If SOURCE is a link, the archive has its target. Links below it stay links.
. ./tar.sh
test -e "$1" || exit 0
print_roots "$1"
cd -P "$2" || exit 2
name=$3
if test -d "$name/."; then
  pack "$name/."
  exit
fi
real=$PWD/
if test -h "$name"; then real=$(readlink -f "$name"); fi
# Files of the kernel do not have the size that they claim, so tar gets a copy.
case $real in /proc/* | /sys/*)
  copy=$(mktemp -d) && cat "$name" >"$copy/$name" && cd "$copy" || exit 2
  trap 'rm -rf "$copy"' EXIT
esac
pack -h "$name"
