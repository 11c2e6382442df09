# SPDX-License-Identifier: Apache-2.0
# Arguments: FIFO
# Passes standard input to job_without_spool.sh, which runs in another login. So no command line and no disk has the
# user's variables. The login that comes first makes the FIFO, and waits for the other one.
mkfifo -m 600 "$1" 2>/dev/null
test -p "$1" && cat >"$1"
