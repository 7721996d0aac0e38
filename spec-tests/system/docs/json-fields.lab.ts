import { expect } from 'chai';
import { allCommands, commandTree } from '../../../core/cli/completion/tree.js';
import { testProgram } from '../../core/cli/program.js';
import { quotedIn, rowsOf, sectionOf } from './pages.js';
import { printedDocuments, type Fields } from './printed-json.js';

const ROWS = new Map(rowsOf(sectionOf('reference/commands.md', 'JSON output')).map(([name, cell]) => [name!, cell!]));

/** A cell's first sentence lists the fields, with those of a nested object in parentheses. */
function fieldsOf(cell: string): Fields {
  const base = /^the fields of (\w+)/.exec(cell);
  const open: Fields[] = [base === null ? new Map<string, Fields>() : fieldsOf(ROWS.get(`\`${base[1]}\``)!)];
  for (const [token, name] of cell.split('. ')[0]!.matchAll(/`(\w+)`|[()]/g)) {
    if (token === '(') open.push([...open.at(-1)!.values()].at(-1)!);
    else if (token === ')') open.pop();
    else open.at(-1)!.set(name!, new Map());
  }
  return open[0]!;
}

/** The page may leave out the fields of a nested object, but only all of them. */
function differences(documented: Fields, printed: Fields): string[] {
  return [...new Set([...documented.keys(), ...printed.keys()])].flatMap((name) => {
    const [inPage, inCode] = [documented.get(name), printed.get(name)];
    if (inPage === undefined) return `${name} is not documented`;
    if (inCode === undefined) return `${name} is not printed`;
    return inPage.size === 0 ? [] : differences(inPage, inCode).map((text) => `${name}.${text}`);
  });
}

const closest = (subject: string, candidates: string[][]): string[] =>
  candidates.sort((a, b) => a.length - b.length)[0]!.map((text) => `${subject}: ${text}`);

describe('the JSON table of docs/reference/commands.md', () => {
  it('names only commands that have --json', () => {
    const commands = allCommands(commandTree(testProgram().program))
      .filter(({ options }) => options.some(({ long }) => long === '--json'))
      .map(({ path }) => path.join(' '));
    const named = [...ROWS.keys()].flatMap(quotedIn).map((command) => command.replace(/ [-A-Z].*/, ''));
    expect(named).to.have.length.above(40);
    expect(named.filter((command) => !commands.includes(command))).to.deep.equal([]);
  });

  it('is compared in both directions, also within objects', () => {
    expect(differences(fieldsOf('`a` (`b`), `c`, `d`'), fieldsOf('`a` (`b`, `x`), `c` (`y`)'))).to.deep.equal([
      'a.x is not documented',
      'd is not printed',
    ]);
  });

  it('has the fields of every document that a command prints, and no others', function () {
    const printed = printedDocuments().filter(({ fields }) => fields.size > 0);
    const rows = [...ROWS].map(([name, cell]) => ({ name, fields: fieldsOf(cell) }));
    const wrongRows = rows.flatMap((row) =>
      closest(
        row.name,
        printed.map(({ fields }) => differences(row.fields, fields)),
      ),
    );
    const withoutRow = printed
      // One sentence below the table covers these.
      .filter(({ fields }) => !(fields.has('done') && fields.has('text')))
      .flatMap(({ place, fields }) =>
        closest(
          place,
          rows.map((row) => differences(row.fields, fields)),
        ),
      );
    expect([...wrongRows, ...withoutRow]).to.deep.equal([]);
  });
});
