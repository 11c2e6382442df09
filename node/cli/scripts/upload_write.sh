# SPDX-License-Identifier: Apache-2.0
# Defines the functions with which sf cp writes files in a guest.

# The guest cleans up also after the connection has broken.
trap '' HUP PIPE

# inherit MODE UID GID FILE...: sets the mode, and the owner and the group where that is permitted.
inherit() {
  mode=$1 owner=$2 group=$3
  shift 3
  chown "$owner:$group" "$@" || chgrp "$group" "$@"
  chmod "$mode" "$@"
} 2>/dev/null

# write_file CHECK ACTION PATH [PART [MODE [UID GID]]]: writes standard input to PATH.
# The action "direct" writes at once. The others first fill the hidden file PART, and go on only if the command CHECK
# accepts it. Then "create" and "replace" rename it, and "overwrite" copies it into the existing file.
write_file() (
  check=$1 action=$2 path=$3 part=$4
  if test "$action" = direct; then
    cat >"$path"
    exit
  fi
  shift 4
  trap 'test ! -e "$part" || rm -f "$part"' EXIT
  umask 077
  cat >"$part" && "$check" "$part" || exit
  case $action in
    create)
      chmod "$1" "$part"
      mv -f "$part" "$path" ;;
    replace)
      inherit "$@" "$part"
      # A file that is a mount point cannot be replaced.
      mv -f "$part" "$path" 2>/dev/null || cat "$part" >"$path" ;;
    overwrite) cat "$part" >"$path" ;;
  esac
)
