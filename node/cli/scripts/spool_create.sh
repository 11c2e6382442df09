# SPDX-License-Identifier: Apache-2.0
# Arguments: OUTPUTS BEGUN NAME
# Creates a spool, in memory if possible, and serves it. Runs the command that the request start_command brings.
# The command and the processes that move its streams outlive the connection.
#
# The command inherits this shell's environment. So the variables of this shell begin with sf_.
. ./spool_server.sh

# Each attempt has its own directory. No command runs in one whose greeting was lost.
sf_name=$3-$$
prepare() {
  for sf_tool in cat dd head rm; do command -v $sf_tool >/dev/null || return; done
  test -r /proc/$$/fdinfo/0 || return
  for sf_place in "$XDG_RUNTIME_DIR" /dev/shm /tmp; do test -w "$sf_place" && break; done
  mkdir -m 700 "$sf_place/$sf_name" && cd "$sf_place/$sf_name" || return
  echo $$ >leader && mkfifo 1 2 0.orders 1.orders 2.orders && return
  rm -r "$PWD"
  return 1
}

# await PIECE: waits for the order "PIECE [FILE]", and skips repeats of earlier ones. The order "close" ends the process.
await() {
  while read -r order file <&4 && test "$order" != close; do test "$order" = "$1" && return; done
  exit
}

# spool N: fills one piece of an output, and begins the next when sf has read it. An empty piece is the end.
# dd ends a piece after a number of reads. Unlike head, it holds no byte back, and reads none too many.
spool() {
  exec 4<>"$1.orders" <"$1"
  piece=0
  while exec 3>"$1.piece" && echo $piece open >"$1.state" &&
    dd bs=8192 count=512 >&3 && echo $piece whole >"$1.state"; do
    await $piece
    piece=$((piece + 1))
  done
}

# Prints the pieces of input. An order without a file is the end. The status 141 means that the command stopped reading.
feed() {
  piece=1
  while await $piece; test -n "$file"; do
    { cat "$file" && rm input.* && echo $piece >taken; } || { test $? = 141 || : >failed; exit; }
    piece=$((piece + 1))
  done
}

sf_home=$PWD
# shellcheck disable=SC2034  # the command's script arrives in one line, with this variable for each newline
sf_newline='
'
prepare || { greet; exit; }
trap '' HUP INT QUIT TERM
for sf_output in $sf_outputs; do
  spool "$sf_output" >/dev/null &
  echo $! >"$sf_output.pid"
done
exec 3<&0 4<>0.orders
serve <&3 &
exec </dev/null >/dev/null 3<&-
read -r sf_script <&4

# The command is not in the background, where it could not trap SIGINT. Its input is no FIFO, because it could not open
# that again as /dev/stdin. Its errors go to the last of the outputs.
feed | {
  trap : HUP INT QUIT TERM
  exec >./1 3>"$sf_output" 4<&-
  (exec 2>&3 3>&-; cd "$sf_home" && eval "eval $sf_script")
  echo $? >status
}
wait
