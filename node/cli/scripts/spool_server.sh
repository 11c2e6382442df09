# SPDX-License-Identifier: Apache-2.0
# Arguments: OUTPUTS BEGUN
# Defines the server of a spool, which keeps a command's streams in the guest: see node/cli/run/guest_spool.h.
# OUTPUTS is "1 2", or "1" if standard error is a part of standard output.
#
# Each login runs `serve` in the spool's directory. It greets with a newline, the directory and BEGUN. A greeting
# without a directory means that there is no spool. Then sf sends lines "MARK REQUEST", where REQUEST calls one of the
# functions below. The response is the function's output, $answer and MARK. Every request is safe to repeat.
#
# The directory has these files, where N is a descriptor of the command:
#   N           the FIFO that the command writes to
#   N.piece     the current piece of that output
#   N.state     the piece's number, and "open" or "whole"
#   N.pid       the process that writes the piece
#   N.orders    a FIFO for the process that moves the stream: see spool_create.sh
#   input.PID   a piece of input; each login has its own file, because a broken login may still write
#   taken       the number of the last piece of input that the command's pipe has taken
#   leader      the process that leads the command's session
#   status      the command's exit status
#   started, signalled, failed    empty; each exists after that event
sf_outputs=$1 sf_begun=$2
exec 2>/dev/null

greet() { printf '\n%s%s' "$1" "$sf_begun"; }

serve() {
  set -C
  greet "$PWD"
  while read -r mark request; do
    answer=
    eval "$request"
    printf %s "$answer$mark"
  done
}

# once EVENT: succeeds only the first time, because of set -C.
once() { true >"$1"; }

# tell N ORDER: does not wait for a reader.
tell() { printf '%s\n' "$2" 1<>"$1.orders"; }

# The next line is the command's script, as one quoted word. It reaches no file and no command line.
start_command() { read -r line && once started && tell 0 "$line"; }

# Responds with "TAKEN STATUS", and "PIECE STATE SIZE" for each output. A dash stands for a missing value.
# It starts no program, because sf calls it all the time. It reads the state of a piece before its size, so the size
# of a whole piece is final.
look() {
  for output in $sf_outputs; do
    unset piece state size taken status
    read -r pid <"$output.pid" || { answer=; return; }
    read -r piece state <"$output.state" && read -r _ size <"/proc/$pid/fdinfo/3"
    # shellcheck disable=SC3013  # dash, bash and BusyBox all have -ef
    test "/proc/$pid/cwd" -ef . -a ! -e failed || state=lost size=$(wc -c <"$output.piece")
    answer="$answer ${piece:--} ${state:--} ${size:-0}"
  done
  read -r taken <./taken
  read -r status <./status
  answer="${taken:--} ${status:--}$answer"
}

# read_piece N BLOCK_SIZE FIRST_BLOCK BLOCKS
read_piece() { dd "if=$1.piece" "bs=$2" "skip=$3" "count=$4"; }

# store_input SIZE: stores the bytes that follow the request, and responds with their file.
# After a failure the server ends, because it must not take the remaining bytes for requests.
store_input() {
  answer=input.$$
  head -c "$1" >|"$answer" || { once failed; exit; }
}

# cut_outputs END: only under Dropbear, appends END to each output, and responds with it.
# A write may wait for space in the pipe. A repeat adds a second END, which sf never reads.
cut_outputs() {
  read -r server </proc/$PPID/comm && test "$server" = dropbear || return
  answer=$1
  for output in $sf_outputs; do printf %s "$1" 1<>"$output" & done
}

# signal_command SIGNAL: only the first signal reaches the command.
signal_command() (
  once signalled && read -r leader <./leader || exit
  set -- "$1" "$leader"
  . ./signal.sh
)

close_spool() {
  for stream in 0 1 2; do tell $stream close; done
  rm -rf "$PWD"
}
