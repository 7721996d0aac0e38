import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const CHECKOUT = resolve(import.meta.dirname, '../..');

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

/** A page's files and commands as shell scripts. The first ends with the installation. */
export function scriptsOf(page: string): [installation: string, rest: string] {
  const blocks = [...readFileSync(join(CHECKOUT, page), 'utf8').matchAll(/^```(js|ts|proto|sh)\n([^]*?)^```/gm)];
  const steps = blocks.flatMap(([, kind, code]) =>
    kind === 'sh' ? code!.split('\n').map(checked) : `cat > ${/^\/\/ (\S+)/.exec(code!)![1]} <<'FILE'\n${code}FILE`,
  );
  const installed = 1 + steps.findLastIndex((step) => step.includes('npm install'));
  expect(installed).to.be.within(1, steps.length - 2);
  return [steps.slice(0, installed).join('\n'), steps.slice(installed).join('\n')];
}
