#compdef sf
# SPDX-License-Identifier: Apache-2.0
# sf completion for zsh: eval "$(sf completion zsh)", after compinit
_sf() {
  local -a candidates
  candidates=("${(@f)$(sf complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ $candidates[1] == *: ]]; then
    compadd -S '' -- $candidates
    _files
  else
    compadd -- ${candidates:#} || _files
  fi
}
compdef _sf sf
