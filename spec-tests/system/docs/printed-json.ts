import { readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import ts from 'typescript';
import { commandFiles } from './command-files.js';

const ROOT = resolve(import.meta.dirname, '../../..');
/** The functions that print JSON, each with the position of the data among its arguments. */
const PRINTERS = new Map([
  ['show', 2],
  ['done', 3],
  ['plainJson', 0],
]);

/** The fields of an object, or of an array's elements, each with its own fields. */
export type Fields = Map<string, Fields>;

/**
 * Every document that a command can print, with its place in the sources. The compiler supplies the fields, because a run shows
 * only those of the cluster's present state.
 */
export function printedDocuments(): { place: string; fields: Fields }[] {
  const files = commandFiles().filter((file) => /\b(show|done|plainJson)\(/.test(readFileSync(file, 'utf8')));
  const config = ts.readConfigFile(join(ROOT, 'tsconfig.json'), (file) => readFileSync(file, 'utf8'));
  const { options } = ts.parseJsonConfigFileContent(config.config, ts.sys, ROOT);
  const program = ts.createProgram(files, { ...options, types: [] });
  const checker = program.getTypeChecker();
  return files.flatMap((file) =>
    descendants(program.getSourceFile(file)!)
      .filter(ts.isCallExpression)
      .flatMap((call) => {
        const data = call.arguments[PRINTERS.get(call.expression.getText()) ?? -1];
        if (data === undefined) return [];
        const fields: Fields = new Map();
        if (call.expression.getText() === 'done') for (const name of ['done', 'text']) field(fields, name);
        addExpression(checker, data, fields);
        return { place: `${relative(ROOT, file)}: ${data.getText()}`, fields };
      }),
  );
}

function descendants(node: ts.Node, enters: (child: ts.Node) => boolean = () => true): ts.Node[] {
  const found = [node];
  node.forEachChild((child) => void (enters(child) && found.push(...descendants(child, enters))));
  return found;
}

function field(fields: Fields, name: string): Fields {
  if (!fields.has(name)) fields.set(name, new Map());
  return fields.get(name)!;
}

function addType(checker: ts.TypeChecker, type: ts.Type, fields: Fields, depth = 6): void {
  if (type.isUnion()) return type.types.forEach((one) => addType(checker, one, fields, depth));
  const element = type.getNumberIndexType();
  if (depth === 0 || (type.flags & ts.TypeFlags.StructuredType) === 0) return;
  if (element !== undefined) return addType(checker, element, fields, depth - 1);
  for (const member of type.getProperties()) {
    const memberType = checker.getTypeOfSymbol(member);
    if (memberType.getCallSignatures().length === 0)
      addType(checker, memberType, field(fields, member.name), depth - 1);
  }
}

/** Where a declared type such as `unknown` hides the fields, follows the value to the place that builds it. */
function addExpression(checker: ts.TypeChecker, node: ts.Node, fields: Fields): void {
  const add = (other: ts.Node | undefined, into = fields): void => other && addExpression(checker, other, into);
  if (ts.isObjectLiteralExpression(node)) {
    for (const member of node.properties) {
      if (ts.isSpreadAssignment(member)) add(member.expression);
      else
        add(ts.isPropertyAssignment(member) ? member.initializer : member.name, field(fields, member.name.getText()));
    }
    return;
  }
  if (ts.isParenthesizedExpression(node) || ts.isAsExpression(node)) return add(node.expression);
  if (ts.isConditionalExpression(node)) return [node.whenTrue, node.whenFalse].forEach((one) => add(one));
  const type = checker.getTypeAtLocation(node);
  addType(checker, type, fields);
  if (ts.isIdentifier(node)) {
    const declaration = checker.getSymbolAtLocation(node)?.valueDeclaration;
    if (declaration === undefined || !ts.isVariableDeclaration(declaration)) return;
    add(declaration.initializer);
    for (const call of descendants(declaration.parent.parent.parent).filter(ts.isCallExpression))
      if (call.expression.getText() === `${node.text}.push`) add(call.arguments[0]);
  } else if (ts.isCallExpression(node)) {
    const isMap = node.expression.getText().endsWith('.map');
    if (!isMap && !/\b(unknown|object)\b/.test(checker.typeToString(type))) return;
    const [signature] = checker.getTypeAtLocation(isMap ? node.arguments[0]! : node.expression).getCallSignatures();
    const body = (signature?.declaration as ts.FunctionLikeDeclaration | undefined)?.body;
    if (body === undefined || !ts.isBlock(body)) return add(body);
    for (const statement of descendants(body, (child) => !ts.isFunctionLike(child)))
      if (ts.isReturnStatement(statement)) add(statement.expression);
  }
}
