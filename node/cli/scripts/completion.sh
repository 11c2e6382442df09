# sf completion for bash: eval "$(sf completion bash)"
# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
_sf() {
  mapfile -t COMPREPLY < <(sf complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  # A path follows INSTANCE:, and a local file may stand in its place.
  [[ ${COMPREPLY[0]-} == *: ]] || return 0
  compopt -o nospace 2>/dev/null
  mapfile -t -O ${#COMPREPLY[@]} COMPREPLY < <(compgen -f -- "${COMP_WORDS[COMP_CWORD]}")
}
complete -o default -F _sf sf
