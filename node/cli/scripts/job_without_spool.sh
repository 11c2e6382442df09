# SPDX-License-Identifier: Apache-2.0
# Arguments: FAILED FIFO WORD...
# Runs job.sh on the streams of the connection: for a terminal, and in a guest that lacks the tools of a spool.
# Unless FIFO is empty, job_variables.sh passes the user's variables through it.
sf_failed=$1 sf_exports=
if test -n "$2"; then
  mkfifo -m 600 "$2" 2>/dev/null
  test -p "$2" && sf_exports=$(cat "$2" && rm "$2") || exit "$sf_failed"
fi
shift 2
# This shell stays, to report a signal as a status. It outlives the command's signals, and prints nothing about them.
trap : HUP INT QUIT TERM
exec 3>&2 2>/dev/null
(
  exec 2>&3 3>&-
  set -- "$sf_failed" "$sf_exports" "$@"
  . ./job.sh
)
exit $?
