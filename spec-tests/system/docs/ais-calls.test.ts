import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import ts from 'typescript';
import { tableRows } from '../../../packaging/man/tables.js';
import { quotedIn, sectionOf } from './pages.js';

const ROOT = resolve(import.meta.dirname, '../../..');
/** By service: the classes of its library, under the names that the page gives to their objects. */
const OBJECTS: Record<string, Record<string, string>> = {
  Clm: { clm: 'Clm' },
  Ckpt: { ckpt: 'Ckpt', checkpoint: 'CkptCheckpoint', iteration: 'CkptSectionIteration', changes: 'CkptChanges' },
  Evt: { evt: 'Evt', channel: 'EvtChannel', event: 'EvtEvent' },
  Lck: { lck: 'Lck', resource: 'LckResource' },
  Msg: { msg: 'Msg', queue: 'MsgQueue' },
  Tmr: { tmr: 'Tmr' },
  Amf: { amf: 'Amf' },
};

interface Method {
  /** `object.method/PARAMETERS`. */
  readonly signature: string;
  /** The C function or callback with which its comment begins. */
  readonly inC: string | undefined;
}

function statementsOf(folder: string): ts.Statement[] {
  return readdirSync(join(ROOT, folder))
    .filter((file) => /^[^.]+\.ts$/.test(file))
    .map((file) => readFileSync(join(ROOT, folder, file), 'utf8'))
    .flatMap((text) => ts.createSourceFile('file.ts', text, ts.ScriptTarget.Latest, true).statements);
}

/** The public methods of a class or an interface. */
function methodsOf(statements: ts.Statement[], type: string, prefix: string): Method[] {
  const found = statements.find((one) => (one as ts.ClassDeclaration).name?.text === type) as ts.ClassDeclaration;
  expect(found !== undefined, `there is a type ${type}`).to.equal(true);
  return (found.members as readonly ts.Node[])
    .filter((member) => ts.isMethodDeclaration(member) || ts.isMethodSignature(member))
    .filter(
      (method) =>
        ts.isIdentifier(method.name) &&
        !method.getFullText().slice(0, method.getLeadingTriviaWidth()).includes('@internal'),
    )
    .filter((method) => (ts.getCombinedModifierFlags(method) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0)
    .filter((method, at, all) => all[at + 1]?.name.getText() !== method.name.getText())
    .map((method) => ({
      signature: `${prefix}${method.name.getText()}/${method.parameters.length}`,
      inC: /^\s*\/\*\*[\s*]*(sa[A-Z]\w+)/.exec(method.getFullText())?.[1],
    }));
}

function tableOf(service: string, heading: string): { inC: string[]; signatures: string[] }[] {
  const signatureOf = (call: string): string =>
    call.replace(/\((.*)\)$/, (_, list: string) => `/${list.match(/\w+/g)?.length ?? 0}`);
  return tableRows(sectionOf(`reference/ais/${service.toLowerCase()}.md`, heading))
    .filter(([first]) => /^(`|none$)/.test(first!))
    .map(([inC, calls]) => ({ inC: quotedIn(inC!), signatures: quotedIn(calls!).map(signatureOf) }));
}

function compare(table: ReturnType<typeof tableOf>, inC: Iterable<string>, methods: Method[]): void {
  expect(table.flatMap((row) => row.inC).sort()).to.deep.equal([...new Set(inC)].sort());
  const signatures = new Set(methods.map(({ signature }) => signature));
  expect(table.flatMap((row) => row.signatures).sort()).to.deep.equal([...signatures].sort());
  for (const { signature, inC } of methods.filter((method) => method.inC !== undefined))
    expect(table.find((row) => row.signatures.includes(signature))!.inC, signature).to.include(inC);
}

describe("the tables of the SA Forum services' pages", () => {
  for (const [service, objects] of Object.entries(OBJECTS)) {
    const folder = service.toLowerCase();
    const declared = (pattern: string): string[] =>
      readdirSync(join(ROOT, 'native/ais/include'))
        .map((file) => readFileSync(join(ROOT, 'native/ais/include', file), 'utf8'))
        .flatMap((text) => text.match(new RegExp(`\\bsa${service}${pattern}`, 'g')) ?? []);

    it(`${folder}.md has each C function and each method once, with its parameters and its counterpart`, () => {
      const [common, own] = [statementsOf('core/client/ais'), statementsOf(`plugins/${folder}`)];
      const methods = [
        ...methodsOf(common, 'AisLibrary', 'library.').filter(({ signature }) => signature !== 'library.at/1'),
        ...methodsOf(common, 'AisHandle', `${folder}.`),
        ...Object.entries(objects).flatMap(([object, type]) => methodsOf(own, type, `${object}.`)),
      ];
      compare(tableOf(service, 'Calls'), declared('\\w+(?=\\()'), methods);
    });

    it(`${folder}.md has each callback`, () => {
      const callbacks = methodsOf(statementsOf(`plugins/${folder}`), `${service}Callbacks`, '');
      compare(tableOf(service, 'Callbacks'), declared('\\w+Callback(?=;)'), callbacks);
    });
  }
});
