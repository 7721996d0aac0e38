import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { CsErrorCode } from '../../../core/base/errors.js';
import { CommandExit, EXIT_MEANINGS } from '../../../core/client/command/exit-codes.js';
import { DaemonExit } from '../../../core/daemon/process/exit-codes.js';
import { REFUSALS } from '../../../core/client/protocol/refusals.js';
import { PLOAD_DONE } from '../../../core/roles/ring-node.js';
import { KILLED } from '../../../core/services/cfg/engine.js';
import { commandFiles } from './command-files.js';
import { quotedIn, rowsOf, sectionOf } from './pages.js';

const tableOf = (heading: string): string[][] => rowsOf(sectionOf('reference/errors.md', heading));
const codesOf = (heading: string): number[] => tableOf(heading).map(([code]) => Number(code));

describe('docs/reference/errors.md', () => {
  it('has the exit codes of choraled, and no others', () => {
    const codes = new Set([...Object.values(DaemonExit), PLOAD_DONE, KILLED]);
    expect(codesOf('Exit codes of choraled')).to.have.members([...codes]);
  });

  it('has the exit codes of chorale and of its help text, and no others', () => {
    expect(codesOf('Exit codes of chorale')).to.have.members(Object.values(CommandExit));
    expect(codesOf('Exit codes of chorale')).to.have.members(EXIT_MEANINGS.map(([code]) => code));
  });

  it('names the commands that report an unhealthy node, and no others', () => {
    const reporting = commandFiles().flatMap((file) => {
      const source = readFileSync(file, 'utf8');
      return [...source.matchAll(/finish\(CommandExit\.UNHEALTHY\)/g)].map(({ index }) => {
        // A file declares its top-level command first, and each subcommand before its action.
        const names = [...source.slice(0, index).matchAll(/\.command\('([\w-]+)/g)].map(([, name]) => name);
        return [...new Set([names[0], names.at(-1)])].join(' ');
      });
    });
    const [, meaning] = tableOf('Exit codes of chorale').find(([code]) => Number(code) === CommandExit.UNHEALTHY)!;
    const named = new Set(quotedIn(meaning!).map((command) => command.replace(/ -.*/, '')));
    expect([...named]).to.have.members(reporting);
  });

  it('has the table of refusals', () => {
    expect(tableOf('Refusals')).to.deep.equal(Object.entries(REFUSALS).map(([code, cause]) => [`\`${code}\``, cause]));
  });

  it('gives each client error its number', () => {
    const known = Object.entries(CsErrorCode).map(([name, code]) => `${code} \`CS_${name}\``);
    const documented = tableOf('Client error codes').map(([code, name]) => `${code} ${name}`);
    expect(documented).to.have.length.above(20);
    expect(known).to.include.members(documented);
  });
});
