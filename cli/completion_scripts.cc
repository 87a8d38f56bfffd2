#include "completion.h"

namespace greyctl {
namespace {

constexpr std::string_view kBashScript = R"script(# bash completion for greyctl
_greyctl() {
  local words=("${COMP_WORDS[@]:0:COMP_CWORD+1}") line=${COMP_LINE:0:COMP_POINT} kept=''
  # COMP_WORDS is also split at : and =, and bash replaces only what follows them.
  if [ -n "$line" ]; then
    read -ra words <<<"$line"
    if [[ $line == *[[:space:]] ]]; then words+=(''); fi
    kept=${words[-1]%"${words[-1]##*["$COMP_WORDBREAKS"]}"}
  fi
  words=("${words[@]/#\~\//$HOME/}")
  mapfile -t COMPREPLY < <("${words[0]}" __complete "${words[@]:1}" 2>/dev/null)
  COMPREPLY=("${COMPREPLY[@]#"$kept"}")
  if [[ ${COMPREPLY[0]-} == *= ]]; then compopt -o nospace 2>/dev/null; fi
  return 0
}
complete -o default -F _greyctl greyctl
)script";

constexpr std::string_view kZshScript = R"script(#compdef greyctl
_greyctl() {
  local -a found typed=("${(@Q)words[1,CURRENT-1]}")
  typed=("${(@)typed/#\~\//$HOME/}")
  found=(${(f)"$("$typed[1]" __complete "${(@)typed[2,-1]}" "$PREFIX" 2>/dev/null)"})
  if (( ! $#found )); then
    compset -P '--*='
    _files
  elif [[ $found[1] == *= ]]; then
    compadd -S '' -- $found
  else
    compadd -- $found
  fi
}
if [[ $funcstack[1] == _greyctl ]]; then _greyctl; else compdef _greyctl greyctl; fi
)script";

constexpr std::string_view kFishScript = R"script(# fish completion for greyctl
function __greyctl_complete
    set -l words (commandline -opc | string replace -r '^~/' "$HOME/")
    set -l current (commandline -ct)
    set -l found ($words[1] __complete $words[2..-1] "$current" 2>/dev/null)
    if set -q found[1]
        printf '%s\n' $found
    else
        __fish_complete_path "$current"
    end
end
complete -c greyctl -f -a '(__greyctl_complete)'
)script";

}  // namespace

std::string_view completion_script(std::string_view shell) {
  if (shell == "bash") return kBashScript;
  if (shell == "zsh") return kZshScript;
  return shell == "fish" ? kFishScript : "";
}

}  // namespace greyctl
