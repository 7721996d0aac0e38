import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import ts from 'typescript';

/**
 * The parts of one exported thing, each with its type: a member's name, a union's alternative; for a call `()` is what it
 * returns, `(0)` its first argument. What may be left out begins with `?`.
 */
export type Shape = Readonly<Record<string, string>>;

/** What each exported path of the package offers, by name; with the types that only signatures name. */
export type Interface = Readonly<Record<string, Readonly<Record<string, Shape>>>>;

interface Declared {
  readonly file: string;
  readonly node: ts.Node;
}

/**
 * Reads the interface out of the sources at a root, without checking their types: that takes a second, not a minute.
 * Names of parameters, comments and private members are no part of it.
 *
 * @param hidesInternal leaves out what is marked `@internal`, as a new release does. Earlier ones have recorded such names.
 */
export function readInterface(root: string, hidesInternal = false): Interface {
  const sources = new Sources(hidesInternal);
  return Object.fromEntries(entryPoints(root).map(([path, main]) => [path, shapes(sources, sources.offered(main))]));
}

/** The names that a program can import from each path, separated by spaces. An `Interface` also has types that only signatures name. */
export function readExports(root: string, hidesInternal = false): Record<string, string> {
  const sources = new Sources(hidesInternal);
  return Object.fromEntries(
    entryPoints(root).map(([path, main]) => [path, [...sources.offered(main).keys()].sort().join(' ')]),
  );
}

/** Each public module of the package, with its source file. */
export function entryPoints(root: string): [string, string][] {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, string | { types: string }>;
  };
  return Object.entries(exports).flatMap(([path, target]): [string, string][] =>
    typeof target === 'string' || path === './sdk/internal'
      ? []
      : [[path, join(root, target.types.replace('./dist/', '').replace('.d.ts', '.ts'))]],
  );
}

/** The shapes of the exported names, and of each type that these mention. */
function shapes(sources: Sources, exported: ReadonlyMap<string, Declared | undefined>): Record<string, Shape> {
  const found: Record<string, Shape> = {};
  const open = [...exported];
  // The exported names come first, so that a mentioned type of the same name hides none.
  for (const [name, declared] of open) {
    if (name in found) continue;
    found[name] = declared === undefined ? {} : new ShapeReader(sources, open, exported.has(name)).read(declared);
  }
  return Object.fromEntries(Object.entries(found).sort(([a], [b]) => (a < b ? -1 : 1)));
}

class ShapeReader {
  readonly #shape: Record<string, string> = {};
  readonly #sources: Sources;
  readonly #isMade: boolean;
  readonly #mentioned: [string, Declared | undefined][];
  /** An exported abstract class, whose protected members are for programs. */
  #isExtended: boolean | undefined;

  /** @param isMade false: a program gets one, and never makes it itself */
  constructor(sources: Sources, mentioned: [string, Declared | undefined][], isMade: boolean) {
    this.#sources = sources;
    this.#mentioned = mentioned;
    this.#isMade = isMade;
  }

  read({ file, node }: Declared): Shape {
    for (const declaration of declarationsOfName(node)) this.#declaration(file, declaration);
    return this.#shape;
  }

  #declaration(file: string, node: ts.Node): void {
    if (ts.isFunctionDeclaration(node)) this.#call('', file, node);
    else if (ts.isVariableDeclaration(node)) this.#constant(file, node);
    else if (ts.isEnumDeclaration(node)) node.members.forEach((member) => (this.#shape[text(member.name)] = ''));
    else if (ts.isTypeAliasDeclaration(node)) this.#type(file, node.type);
    else if (ts.isClassDeclaration(node) || ts.isInterfaceDeclaration(node)) this.#members(file, node);
  }

  #constant(file: string, { type, initializer }: ts.VariableDeclaration): void {
    let value = initializer;
    while (value && (ts.isAsExpression(value) || ts.isSatisfiesExpression(value))) value = value.expression;
    if (value && ts.isArrowFunction(value)) this.#call('', file, value);
    else if (value && ts.isObjectLiteralExpression(value)) {
      for (const property of value.properties) {
        if (property.name) this.#shape[text(property.name)] ??= '';
        else if (ts.isSpreadAssignment(property)) this.#spread(file, property.expression);
      }
    } else if (type) this.#type(file, type);
    else if (value) this.#made(file, value);
  }

  #spread(file: string, value: ts.Expression): void {
    const table = ts.isIdentifier(value) ? this.#sources.find(file, value.text) : undefined;
    if (table) this.#declaration(table.file, table.node);
    else this.#made(file, value);
  }

  /** What a function of the file makes, by the interface that it returns: a codec. */
  #made(file: string, call: ts.Expression): void {
    const made = ts.isCallExpression(call) ? this.#sources.find(file, text(call.expression))?.node : undefined;
    const type = made && ts.isFunctionDeclaration(made) ? made.type : undefined;
    const declared = type && ts.isTypeReferenceNode(type) ? this.#sources.find(file, text(type.typeName)) : undefined;
    if (declared === undefined || !ts.isInterfaceDeclaration(declared.node)) return;
    for (const { name } of declared.node.members) if (name) this.#shape[text(name)] = '';
  }

  #type(file: string, type: ts.TypeNode): void {
    if (ts.isTypeLiteralNode(type)) type.members.forEach((member) => this.#member(file, member));
    else if (ts.isUnionTypeNode(type)) type.types.forEach((one) => (this.#shape[`| ${this.#text(file, one)}`] = ''));
    else this.#shape['='] = this.#text(file, type);
    if (ts.isTypeReferenceNode(type) && text(type.typeName) === 'Pick') this.#picked(file, type.typeArguments!);
  }

  #picked(file: string, [whole, keys]: readonly ts.TypeNode[]): void {
    const declared = this.#sources.find(file, text(whole));
    if (declared === undefined) return;
    for (const [part, type] of Object.entries(new ShapeReader(this.#sources, [], false).read(declared))) {
      if (text(keys).includes(`'${part.split(/\W/)[0]}'`)) this.#shape[part] = type;
    }
  }

  #members(file: string, node: ts.ClassDeclaration | ts.InterfaceDeclaration): void {
    this.#isExtended ??= this.#isMade && (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Abstract) !== 0;
    for (const base of node.heritageClauses?.flatMap((clause) => clause.types) ?? []) {
      // Readers see these members as required.
      const name = text(base.expression) === 'OptionalInFakes' ? base.typeArguments![0]! : base.expression;
      const declared = this.#sources.find(file, text(name));
      if (declared) this.read(declared);
      else this.#shape[`extends ${text(base)}`] = '';
      if (declared && ts.isInterfaceDeclaration(node)) base.typeArguments?.forEach((type) => this.#text(file, type));
    }
    node.members.forEach((member) => this.#member(file, member));
  }

  #member(file: string, member: ts.ClassElement | ts.TypeElement | ts.ParameterDeclaration): void {
    if (ts.isConstructorDeclaration(member)) {
      for (const parameter of member.parameters) {
        if (ts.isParameterPropertyDeclaration(parameter, member)) this.#member(file, parameter);
      }
    }
    if (this.#sources.hides(member)) return;
    const hidden = ts.ModifierFlags.Private | (this.#isExtended ? 0 : ts.ModifierFlags.Protected);
    if (ts.getCombinedModifierFlags(member) & hidden || (member.name && ts.isPrivateIdentifier(member.name))) return;
    if (ts.isConstructorDeclaration(member) && !this.#isMade) return;
    const name = member.name ? text(member.name) : ts.isConstructorDeclaration(member) ? 'new' : '';
    const optional = 'questionToken' in member && member.questionToken !== undefined ? '?' : '';
    if (
      ts.isParameter(member) ||
      ts.isPropertyDeclaration(member) ||
      ts.isPropertySignature(member) ||
      ts.isGetAccessor(member)
    ) {
      this.#shape[name] = `${optional}${member.type ? this.#text(file, member.type) : ''}`;
    } else if (ts.isFunctionLike(member) && !ts.isSetAccessor(member)) {
      this.#call(`${name}${optional}`, file, member);
    }
  }

  #call(name: string, file: string, node: ts.SignatureDeclaration): void {
    this.#shape[`${name}()`] = node.type ? this.#text(file, node.type) : '';
    for (const [i, parameter] of node.parameters.entries()) {
      const mayBeMissing = parameter.questionToken ?? parameter.initializer ?? parameter.dotDotDotToken;
      const type = parameter.type ? this.#text(file, parameter.type) : '';
      this.#shape[`${name}(${i})`] = `${mayBeMissing ? '?' : ''}${type}`;
    }
  }

  #text(file: string, type: ts.TypeNode): string {
    const visit = (node: ts.Node): void => {
      const name = ts.isTypeReferenceNode(node) ? text(node.typeName) : undefined;
      const declared = name === undefined ? undefined : this.#sources.find(file, name);
      if (declared !== undefined && !this.#sources.hides(declared.node)) this.#mentioned.push([name!, declared]);
      ts.forEachChild(node, visit);
    };
    visit(type);
    return text(type);
  }
}

/** Parsed files, and where a name in one of them is declared. */
class Sources {
  readonly #files = new Map<string, ts.SourceFile>();
  readonly #hidesInternal: boolean;

  constructor(hidesInternal: boolean) {
    this.#hidesInternal = hidesInternal;
  }

  hides(node: ts.Node): boolean {
    return this.#hidesInternal && ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal');
  }

  /** The exports of an entry point that are not hidden. */
  offered(file: string): Map<string, Declared | undefined> {
    return new Map([...this.exported(file)].filter(([, one]) => one === undefined || !this.hides(one.node)));
  }

  /** What a file exports; a name of another package has no declaration here. */
  exported(file: string): Map<string, Declared | undefined> {
    const names = new Map<string, Declared | undefined>();
    for (const statement of this.#parse(file).statements) {
      if (ts.isExportDeclaration(statement)) {
        const from = statement.moduleSpecifier && target(file, statement.moduleSpecifier);
        if (statement.exportClause && ts.isNamedExports(statement.exportClause)) {
          for (const { name, propertyName } of statement.exportClause.elements) {
            const original = (propertyName ?? name).text;
            const declared = statement.moduleSpecifier
              ? from === undefined
                ? undefined
                : this.exported(from).get(original)
              : this.find(file, original);
            names.set(name.text, declared);
          }
        } else if (from) this.exported(from).forEach((declared, name) => names.set(name, declared));
      } else if (ts.canHaveModifiers(statement) && statement.modifiers?.some(isExport)) {
        for (const [name, node] of declarations(statement)) names.set(name, { file, node });
      }
    }
    return names;
  }

  /** The declaration that a name stands for in this file, if it is one of the project's. */
  find(file: string, name: string): Declared | undefined {
    for (const statement of this.#parse(file).statements) {
      const node = declarations(statement).find(([declared]) => declared === name)?.[1];
      if (node) return { file, node };
      if (!ts.isImportDeclaration(statement)) continue;
      const bindings = statement.importClause?.namedBindings;
      if (!bindings || !ts.isNamedImports(bindings)) continue;
      const imported = bindings.elements.find((element) => element.name.text === name);
      const from = imported && target(file, statement.moduleSpecifier);
      if (from) return this.exported(from).get((imported.propertyName ?? imported.name).text);
    }
    return undefined;
  }

  #parse(file: string): ts.SourceFile {
    let source = this.#files.get(file);
    if (!source) {
      source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.ES2022, true);
      this.#files.set(file, source);
    }
    return source;
  }
}

const isExport = (modifier: ts.ModifierLike): boolean => modifier.kind === ts.SyntaxKind.ExportKeyword;

function declarations(statement: ts.Statement): [string, ts.Node][] {
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map((node) => [text(node.name), node]);
  }
  const named =
    ts.isFunctionDeclaration(statement) ||
    ts.isClassDeclaration(statement) ||
    ts.isInterfaceDeclaration(statement) ||
    ts.isTypeAliasDeclaration(statement) ||
    ts.isEnumDeclaration(statement);
  return named && statement.name ? [[statement.name.text, statement]] : [];
}

/** The declarations that share this one's name, such as a constant and the type of its values. */
function declarationsOfName(node: ts.Node): ts.Node[] {
  const all = node.getSourceFile().statements.flatMap(declarations);
  const [name] = all.find(([, other]) => other === node)!;
  return all.flatMap(([otherName, other]) => (otherName === name ? [other] : []));
}

/** The source file that an import names; undefined for another package. */
function target(file: string, specifier: ts.Expression): string | undefined {
  const path = (specifier as ts.StringLiteral).text;
  const source = join(dirname(file), path.replace(/\.js$/, '.ts'));
  return path.startsWith('.') && existsSync(source) ? source : undefined;
}

const printer = ts.createPrinter({ removeComments: true });

function text(node: ts.Node): string {
  const printed = printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile());
  return printed.replace(/\s+/g, ' ').replace(/^\| /, '');
}
