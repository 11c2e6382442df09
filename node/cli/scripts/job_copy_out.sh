# SPDX-License-Identifier: Apache-2.0
# Arguments: PATH
# Prints an archive of PATH in a job's working directory, or nothing if it does not exist.
. ./tar.sh
cd work || exit
if test -e "$1" || test -h "$1"; then print_roots "$1"; pack "$1"; fi
