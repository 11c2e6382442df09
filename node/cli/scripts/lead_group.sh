# SPDX-License-Identifier: Apache-2.0
# Arguments: SCRIPT ARGUMENT...
# Runs SCRIPT as the leader of a process group, so that signal.sh reaches all of its processes.
# OpenSSH arranges that by itself, and Dropbear does not.
sf_wrapper=$1
shift
if ! kill -0 -$$ 2>/dev/null && command -v setsid >/dev/null; then
  exec setsid sh -c "$sf_wrapper" sh "$@"
fi
eval "$sf_wrapper"
