# SPDX-License-Identifier: Apache-2.0
# Arguments: DIRECTORY
# Runs beside sf, and deletes DIRECTORY if standard input ends without a line. Only sf can write to that input, so it
# ends when sf ends, by whatever cause. A service manager sends these signals to all processes of a job.
trap '' HUP INT TERM
exec >/dev/null 2>&1
read -r _ || command -p rm -rf "$1"
