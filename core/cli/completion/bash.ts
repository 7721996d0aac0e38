import { allCommands, optionWords, pathsOf, type CommandNode, type ValueKind } from './tree.js';

/** Generates a self-contained bash completion script. It calls the program only for values that come from the daemon. */
export function bashCompletion(program: string, tree: CommandNode): string {
  const nodes = allCommands(tree);
  const cases = nodes.map((node) => {
    const path = node.path.join(' ');
    const commands = node.children.flatMap((child) => [child.path.at(-1)!, ...child.aliases]).join(' ');
    const options = node.options.flatMap(({ names }) => names).join(' ');
    const places = node.arguments.map(({ value, variadic }) => `${word(value)}${variadic ? '+' : ''}`).join(' ');
    return `    '${path}') commands='${commands}' options='${options}' places='${places}' ;;`;
  });
  const { valued, everywhere, plain } = optionWords(tree);
  const patterns = (keys: readonly string[]): string => keys.map((key) => `'${key}'`).join('|');
  const valueCases = nodes.flatMap(({ path, options }) =>
    options
      .filter(({ takesValue }) => takesValue)
      .flatMap(({ names, value }) => names.map((name) => `    '${path.join(' ')}|${name}') kind='${word(value)}' ;;`)),
  );
  const aliases = nodes
    .map(pathsOf)
    .flatMap(([path, ...others]) => others.map((one) => `    '${one}') path='${path}' ;;`));
  return `# bash completion of ${program}; made by "${program} completion bash"
_${program}_describe() {
  commands='' options='' places=''
  case "$1" in
${cases.join('\n')}
  esac
}

_${program}_value() {
  kind=''
  case "$1" in
${valueCases.join('\n')}
  esac
}

_${program}() {
  local cur=\${COMP_WORDS[COMP_CWORD]} path='' word commands options places kind='' i
  local -i place=0 skip=0
  local -a daemon=() known
  COMPREPLY=()
  _${program}_describe ''
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=\${COMP_WORDS[i]}
    if ((skip)); then skip=0; continue; fi
    case " $word " in
    ' -i '|' --instance '|' -s '|' --socket ') [[ $path ]] || daemon+=("$word" "\${COMP_WORDS[i + 1]}") ;;
    esac
    case "$path|$word" in
    ${patterns(plain)}) ;;
    ${patterns(valued)}|${everywhere.map((name) => `*'|${name}'`).join('|')}) skip=1 ;;
    *'|-'*) ;;
    *)
      if [[ " $commands " == *" $word "* ]]; then
        path="\${path:+$path }$word"
        case "$path" in
${aliases.join('\n')}
        esac
        _${program}_describe "$path"
      else
        ((place++))
      fi ;;
    esac
  done
  if ((skip)); then
    _${program}_value "$path|\${COMP_WORDS[COMP_CWORD - 1]}"
  elif [[ $cur == -* ]]; then
    COMPREPLY=($(compgen -W "$options" -- "$cur"))
    return
  elif [[ $commands ]]; then
    COMPREPLY=($(compgen -W "$commands" -- "$cur"))
    return
  else
    known=($places)
    # The last place may be for more than one word.
    ((place >= \${#known[@]})) && [[ $places == *+ ]] && place=\${#known[@]}-1
    ((place < \${#known[@]})) && kind=\${known[place]%+}
  fi
  case "$kind" in
  file) compopt -o filenames 2>/dev/null; COMPREPLY=($(compgen -f -- "$cur")) ;;
  words=*) COMPREPLY=($(compgen -W "$(tr , ' ' <<< "\${kind#words=}")" -- "$cur")) ;;
  live=*) COMPREPLY=($(compgen -W "$(${program} "\${daemon[@]}" complete "\${kind#live=}" "$cur" 2>/dev/null)" -- "$cur")) ;;
  esac
}
complete -F _${program} ${program}
`;
}

/** Encodes a value kind as one shell word. */
function word(value: ValueKind): string {
  if (value === 'none' || value === 'file') return value;
  return typeof value === 'string' ? `live=${value}` : `words=${value.join(',')}`;
}
