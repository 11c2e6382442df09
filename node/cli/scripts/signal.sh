# SPDX-License-Identifier: Apache-2.0
# Arguments: SIGNAL LEADER
# Sends the signal with this number to the session of the process LEADER. Fails if the leader's group is gone.
# A command such as timeout makes a process group of its own, so all groups of the session get the signal.
exec 2>/dev/null
others=$(cat /proc/[0-9]*/stat | sed -n "s/.*) . [0-9]* \([0-9]*\) $2 .*/\1/p" | sort -u)
kill "-$1" "-$2" || exit
for group in $others; do test "$group" = "$2" || kill "-$1" "-$group" || :; done
