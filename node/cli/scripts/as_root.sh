# SPDX-License-Identifier: Apache-2.0
# Arguments: SCRIPT ARGUMENT...
# Runs SCRIPT as root, and never asks for a password. It gets the current directory, and then the arguments.
script=$1 as_root=
shift
if test "$(id -u)" != 0; then
  if command -v sudo >/dev/null; then as_root='sudo -n'; else as_root='doas -n'; fi
fi
$as_root sh -c "$script" sh "$PWD" "$@"
