# SPDX-License-Identifier: Apache-2.0
# Arguments: TOP SPOOL
# Unpacks the archive on standard input under hidden names, and puts its entries in place if all of it has arrived.
# FolderPlan in node/cli/files/copy_to_guest.cc lays out the archive, and defines two functions beforehand:
#   commit          moves and writes the entries, and sets status=1 after a failure
#   remove_stages   deletes the hidden directories in the destination
# tar runs in TOP, or in a temporary directory if TOP is empty. The directory SPOOL is relative to that.
. ./tar.sh
. ./upload_write.sh
top=${1:-${TMPDIR:-/tmp}/$2}
spool=$top/$2 status=1
test "$top" = . || (umask 077; mkdir "$top") || exit
# Some tars accept an archive that ends early, so its last entry has to be there.
if (cd "$top" && unpack) && test -d "$spool/end"; then
  status=0
  commit
fi
if test -z "$1"; then rm -rf "$top"; else remove_stages; fi
exit $status
