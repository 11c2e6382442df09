# SPDX-License-Identifier: Apache-2.0
# Arguments: BEGUN OUTPUTS NAME
# Creates a spool, in memory if possible, and serves it. Runs the command that the request start_command brings.
# The command and the processes that move its streams outlive the connection.
# OUTPUTS is "1 2", or "1" if standard error is a part of standard output.
#
# The command inherits this shell's environment. So the variables of this shell begin with sf_.
# shellcheck disable=SC2086  # most variables hold numbers
. ./spool_server.sh

# Each attempt has its own directory. No command runs in one whose greeting was lost.
sf_outputs=$2 sf_name=$3-$$

# zeros BLOCKS: prints blocks of 64 KiB.
zeros() { dd $sf_notrunc if=/dev/zero bs=64k count=$1; }

# Only a dd that truncates its standard output gets the operand against that: see reserve_input.
make_files() {
  echo >taken && dd if=/dev/null 1<>taken
  if test -s taken; then sf_notrunc=; else sf_notrunc=conv=notrunc; fi
  for sf_output in $sf_outputs; do zeros 4 >$sf_output.piece && echo >$sf_output.step || return; done
  echo >taken && echo >status && echo >signalled && printf %65536s . >input &&
    printf '%-10s %s\n' $$ "$PWD" >login && mkfifo 1 2 0.orders 1.orders 2.orders
}

prepare() {
  for sf_tool in dd head rm; do command -v $sf_tool >/dev/null || return; done
  test -r /proc/$$/fdinfo/0 || return
  for sf_place in "$XDG_RUNTIME_DIR" /dev/shm /tmp; do test -w "$sf_place" && break; done
  mkdir -m 700 "$sf_place/$sf_name" && cd "$sf_place/$sf_name" || return
  make_files && return
  rm -r "$PWD"
  return 1
}

# note DESCRIPTOR TEXT: overwrites the beginning of an open file.
note() { echo $2 1<>/proc/self/fd/$1; }

# await PIECE: waits for the order "PIECE [SIZE]", and skips repeats of earlier ones. The order "close" ends the process.
await() {
  while read -r order size <&4 && test "$order" != close; do test "$order" = $1 && return; done
  exit
}

# After a failure it truncates the file again, so that the file system does not stay full.
enlarge_piece() {
  if zeros 64; then reads=256; else dd if=/dev/null of=/proc/self/fd/6 bs=64k seek=4; fi
}

# copy_reads COUNT: with conv=notrunc, the dd of uutils would hold bytes back. So a pipe keeps it away from the file.
copy_reads() {
  if test -z "$sf_notrunc"; then dd bs=16k count=$1; else dd bs=16k count=$1 | cat; fi
}

# spool N: fills one piece of an output, and begins the next when sf has read it. An empty piece is the end.
# dd ends a piece after a number of reads. Unlike head, it holds no byte back, and reads none too many.
# Only a long output gets large pieces, and only if there is space.
spool() {
  exec 4<>$1.orders 6<$1.piece 8<$1.step 7<$1
  piece=0 reads=16
  while exec 3<>/proc/self/fd/6 && note 8 $((2 * piece)) &&
    copy_reads $reads <&7 >&3 && note 8 $((2 * piece + 1)); do
    await $piece
    piece=$((piece + 1))
    read -r _ size </proc/self/fdinfo/3
    if test $piece = 2; then enlarge_piece; else zeros $(((size + 65535) / 65536)); fi 1<>/proc/self/fd/6
  done
  note 5 failed
}

# pass BLOCK_SIZE BLOCKS
pass() { test $(($1 * $2)) = 0 || dd bs=$1 count=$2; }

# Prints the pieces of input. An empty one is the end. The status 141 means that the command stopped reading.
feed() {
  piece=1
  while await $piece; test $size != 0; do
    { pass 65536 $((size / 65536)) && pass $((size % 65536)) 1; } </proc/self/fd/7 ||
      { test $? = 141 || note 5 failed; exit; }
    note 5 $piece
    piece=$((piece + 1))
  done
}

prepare || { greet; exit; }
trap '' HUP INT QUIT TERM
exec 5<taken
set --
for sf_output in $sf_outputs; do
  spool $sf_output >/dev/null &
  set -- "$@" $!
done
exec 3<&0 4<>0.orders 6<status 7<input 8<login 9<signalled
serve $$ $1 ${2:--} "$PWD" <&3 &
exec </dev/null >/dev/null 3<&-
read -r sf_script <&4

# The command is not in the background, where it could not trap SIGINT. Its input is no FIFO, because it could not open
# that again as /dev/stdin. Its errors go to the last of the outputs.
feed | {
  trap : HUP INT QUIT TERM
  exec >./1 3>$sf_output 4<&- 5<&- 7<&- 8<&- 9<&-
  (exec 2>&3 3>&- 6<&-; cd "$sf_home" && eval "eval $sf_script")
  note 6 $?
}
wait
