# SPDX-License-Identifier: Apache-2.0
# Arguments: BEGUN ADDRESS
# Serves an existing spool after a broken connection.
. ./spool_server.sh

directory=/${2#*/}
# shellcheck disable=SC2086  # these are the three processes
set -- ${2%%/*}
files=/proc/$1/fd

# After a reboot, the leader's number may be that of another process.
if test -f "$files/8" && read -r _ known <"$files/8" && test "$known" = "$directory"; then
  read -r taken <"$files/5"
  test "$taken" != failed || { greet failed; exit; }
  printf %-10s $$ 1<>"$files/8"
  for process in /proc/[0-9]*; do
    # shellcheck disable=SC3013  # dash, bash and BusyBox all have -ef
    if test "$process/fd/1" -ef "$files/7"; then kill -9 "${process#/proc/}"; fi
  done
  serve "$@" "$directory"
elif test -d "$directory"; then
  serve gone gone gone "$directory"
else
  greet
fi
