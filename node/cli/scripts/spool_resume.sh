# SPDX-License-Identifier: Apache-2.0
# Arguments: OUTPUTS BEGUN DIRECTORY
# Serves an existing spool after a broken connection.
. ./spool_server.sh
if cd "$3" && test ! -e failed; then serve; else greet; fi
