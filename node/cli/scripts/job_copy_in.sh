# SPDX-License-Identifier: Apache-2.0
# Arguments: ATTEMPT
# Unpacks the archive on standard input into a job's working directory. Attempts count from 1.
. ./tar.sh
# An earlier attempt may have left read-only directories.
test "$1" = 1 || chmod -R u+rwX work 2>/dev/null
mkdir -p work && cd work && unpack
