# SPDX-License-Identifier: Apache-2.0
# Arguments: FAILED EXPORTS WORD...
# Runs a job's command in its working directory, or a login shell if there are no words. Exits with the status FAILED
# if it cannot prepare that. The script EXPORTS sets the user's variables, so it must never be on a command line.
test -d work || mkdir work
cd work && eval "$2" || exit "$1"
shift 2
test $# != 0 || exec "${SHELL:-sh}" -l
# A program has precedence over the shell's own echo or test, which read their arguments differently.
case $1 in
  .|:|cd|command|eval|exec|exit|export|set|source|type|ulimit|umask|-*) "$@" ;;
  *) exec "$@" ;;
esac
