# SPDX-License-Identifier: Apache-2.0
# Arguments: MARK TRAILER_SIZE, and those of write_file after CHECK
# Writes one file from standard input, without tar. Its size may be unknown beforehand, so a trailer shows that all of
# it has arrived: MARK, spaces, and the size. The action "direct" gets no trailer.
. ./upload_write.sh
mark=$1 trailer_size=$2
shift 2

cut_trailer() {
  end=$(tail -c "$trailer_size" "$1") && test "${end%% *}" = "$mark" &&
    dd if=/dev/null of="$1" bs=1 seek="${end##* }"
} 2>/dev/null

write_file cut_trailer "$@"
