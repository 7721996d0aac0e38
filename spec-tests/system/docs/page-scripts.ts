import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const PATIENCE_SECONDS = 90;

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** A line of a page, with the check of what its comment promises. */
function checked(line: string): string {
  const [, command, output, isEndless] = /^(.*?) *# prints "(.*)"( until Ctrl-C)?$/.exec(line) ?? [];
  // The node in the background must end without an error.
  if (line.startsWith('npx chorale leave')) return `${line}\nwait $node`;
  if (/ &( +#.*)?$/.test(line)) return `${line}\nnode=$!`;
  if (command === undefined) return line.includes(' && ') ? `${line} || exit` : line;
  return isEndless
    ? `exec 3< <(exec ${command}); grep -qx '${output}' <&3; kill $!`
    : `output=$(${command}); test "$output" = '${output}'`;
}

/**
 * A command of a `console` block, with the check of the output below it, in which `...` stands for any text. The comment
 * "fails" expects an error. One that begins with "after" repeats the command until its output is right, and one that
 * ends with "numbers vary" accepts any other positive numbers.
 */
function compared(entry: string): string {
  const [line, ...output] = entry.trimEnd().split('\n') as [string, ...string[]];
  if (output.length === 0) return checked(line);
  const [command, comment = ''] = line.split(/ +# /) as [string, string?];
  const parts = output.join('\n').split(/\n?\.\.\.\n?/);
  let pattern = parts.map(quoted).join('*');
  if (comment.endsWith('numbers vary')) pattern = pattern.replace(/\b[1-9]\d*/g, "'[1-9]*([0-9])'");
  const run = `${comment === 'fails' ? '! ' : ''}output=$(set +x; { ${command}; } 2>&1)`;
  const seconds = comment.startsWith('after') ? PATIENCE_SECONDS : 0;
  return [
    `: ${quoted(command)}; deadline=$((SECONDS + ${seconds}))`,
    `until ${run} && [[ $output == ${pattern} ]]; do test $SECONDS -lt $deadline; sleep 1; done`,
    ...(command === 'npx chorale leave' ? ['wait $node'] : []),
  ].join('\n');
}

function stepsOf(kind: string, code: string): string[] {
  if (kind === 'sh') return code.split('\n').map(checked);
  if (kind === 'console') return code.split(/^\$ /m).slice(1).map(compared);
  const file = /^\/\/ (\S+)/.exec(code)![1]!;
  // excerpts.test.ts checks the parts of examples.
  return file.startsWith('examples/') ? [] : [`cat > ${file} <<'FILE'\n${code}FILE`];
}

/** A page's files and commands as scripts for `bash -e`. The first ends with the installation, if the page has one. */
export function scriptsOf(page: string): [installation: string, rest: string] {
  const blocks = readFileSync(resolve(CHECKOUT, page), 'utf8').matchAll(
    /^```(c|js|ts|proto|sh|console)\n([^]*?)^```/gm,
  );
  const steps = [...blocks].flatMap(([, kind, code]) => stepsOf(kind!, code!));
  const installed = 1 + steps.findLastIndex((step) => step.includes('npm install'));
  if (installed === steps.length) throw new Error(`${page} has no commands to run`);
  return [steps.slice(0, installed).join('\n'), steps.slice(installed).join('\n')];
}
