# SPDX-License-Identifier: Apache-2.0
# Arguments: BEGUN
# Defines the server of a spool, which keeps a command's streams in the guest: see node/cli/run/guest_spool.h.
#
# Each login runs `serve`. It greets with a newline, the spool's address and BEGUN. A greeting without an address means
# that there is no spool. Then sf sends lines "MARK REQUEST", where REQUEST calls one of the functions below. The
# response is the function's output, $answer and MARK. Every request about the spool is safe to repeat.
#
# The command may fill the spool's file system, so each file gets its space in advance, and is overwritten in place.
# It may also delete the files, so they are opened through /proc, as descriptors of the spool's processes.
#
# The leader of the command's session has these:
#   4  0.orders    a FIFO for the process that feeds the input: see spool_create.sh
#   5  taken       the number of the last piece of input that the command's pipe has taken, or "failed"
#   6  status      the command's exit status
#   7  input       the current piece of input
#   8  login       the process of the latest login, and the spool's directory
#   9  signalled   not empty after a signal
# The process that spools the command's descriptor N has these:
#   3  N.piece     its position is the size of the current piece, and zeros follow
#   4  N.orders    a FIFO for this process
#   6  N.piece
#   7  N           the FIFO that the command writes to
#   8  N.step      twice the piece's number, plus one if it is whole; a torn read never looks like the next step
# shellcheck disable=SC2086,SC3013  # most variables hold numbers; dash, bash and BusyBox all have -ef
sf_begun=$1 sf_home=$PWD
# shellcheck disable=SC2034  # a script arrives in one line, with this variable for each newline
sf_newline='
'
exec 2>/dev/null

greet() { printf '\n%s%s' "$*" "$sf_begun"; }

# serve LEADER PROCESS_1 PROCESS_2 DIRECTORY: these arguments are the address. PROCESS_2 is a dash if standard error is
# a part of standard output.
serve() {
  set -C
  leader=$1 first=$2 second=${3#-} directory=$4 files=/proc/$1/fd has_fullblock=
  greet "$@"
  while read -r mark request; do
    answer=
    eval "$request"
    printf %s "$answer$mark"
  done
}

# locate N: sets $process for a descriptor of the command. Fails if that process has ended.
locate() {
  case $1 in 0) process=/proc/$leader ;; 1) process=/proc/$first ;; *) process=/proc/$second ;; esac
  test $process/cwd -ef /proc/$leader/cwd
}

# tell N ORDER: does not wait for a reader.
tell() { locate $1 && printf '%s\n' "$2" 1<>$process/fd/4; }

# The next line is the command's script, as one quoted word. It reaches no file and no command line.
# Because of set -C, only the first request creates the file.
start_command() { read -r line && true >"$directory/started" && tell 0 "$line"; }

# Responds with "TAKEN STATUS", and "STEP SIZE HEALTH" for each output. A dash stands for a missing value.
# It starts no program, because sf calls it all the time. It reads the step before the size, so the size of a whole
# piece is final. The size of a lost piece includes the zeros.
look() {
  for output in 1 ${second:+2}; do
    unset step size
    health=alive
    locate $output
    read -r step <$process/fd/8 && read -r _ size <$process/fdinfo/3 || step=
    if ! locate $output; then
      read -r step <"$directory/$output.step"
      health=lost size=$(wc -c <"$directory/$output.piece")
    fi
    answer="$answer ${step:--} ${size:-0} $health"
  done
  read -r taken <$files/5 || taken=
  read -r status <$files/6 || status=
  answer="${taken:--} ${status:--}$answer"
}

# read_piece N BLOCK_SIZE FIRST_BLOCK BLOCKS
read_piece() {
  file=$directory/$1.piece
  locate $1 && file=$process/fd/6
  dd "if=$file" bs=$2 skip=$3 count=$4
}

# write_input PROGRAM...: only the latest login may write, because a broken one may still get bytes of an old piece.
write_input() {
  (read -r login _ <$files/8 && test $login = $$ && exec "$@"; exit 2) 1<>$files/7
}

# reserve_input BLOCKS: responds with "yes" if a piece may now have so many blocks of 64 KiB. Otherwise it truncates
# the file again, so that the file system does not stay full.
# The dd of uutils truncates a file that is its standard output. Small BusyBoxes do not know the operand against that.
reserve_input() {
  notrunc=conv=notrunc
  dd if=/dev/null $notrunc || notrunc=
  write_input dd $notrunc if=/dev/zero bs=64k count=$1 && answer=yes
  test -n "$answer" || write_input dd if=/dev/null of=$files/7 bs=64k seek=1
  dd if=/dev/null iflag=fullblock,count_bytes && has_fullblock=yes
}

# store_input SIZE: stores the bytes that follow the request. dd is faster than head, but not each one can count bytes.
# After a failure the server ends, because it must not take the remaining bytes for requests.
store_input() {
  case $has_fullblock in
    yes) write_input dd $notrunc bs=64k count=$1 iflag=fullblock,count_bytes ;;
    *) write_input head -c $1 ;;
  esac || { test $? != 1 || echo failed 1<>$files/5; exit; }
}

# cut_outputs END: only under Dropbear, appends END to each output, and responds with it.
# A write may wait for space in the pipe. A repeat adds a second END, which sf never reads.
cut_outputs() {
  read -r server </proc/$PPID/comm && test "$server" = dropbear || return
  answer=$1
  for output in 1 2; do locate $output && printf %s $1 1<>$process/fd/7 & done
}

# signal_command SIGNAL: only the first signal reaches the command.
signal_command() (
  read -r sent <$files/9 && test -z "$sent" && echo $1 1<>$files/9 || exit
  set -- $1 $leader
  . ./signal.sh
)

# Also removes the spools of earlier attempts whose greeting was lost. A directory's name ends with its leader.
close_spool() {
  for stream in 0 1 2; do tell $stream close; done
  for spool in "${directory%-*}"-*; do
    test "$spool" != "$directory" && test "/proc/${spool##*-}/cwd" -ef "$spool" && kill -9 "-${spool##*-}"
    rm -rf "$spool"
  done
}

# The next line is a script, as for start_command. Responds with its output. sf never repeats this request.
run_script() {
  read -r line || exit
  { errors=$(exec 2>&1 >&3 3>&- </dev/null; cd "$sf_home" && eval "eval $line"); } 3>&1
  report="$? ${errors:+$errors$sf_newline}"
}

# Responds with the exit status of that script, a space, and its errors.
report_script() { answer=$report; }
