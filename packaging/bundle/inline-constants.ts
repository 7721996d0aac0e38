/**
 * esbuild turns the constants of all modules into variables, which V8 loads and checks at each use. It inlines only those of modules
 * without imports. This pass inlines the other numbers, so that V8 can fold them (docs/internals/performance-mechanisms.md).
 */
import ts from 'typescript';

/** A constant such as `MAX_SIZE`, and an enumeration such as `FrameType`. */
const CONSTANT = /^[A-Z][A-Z0-9_]*$/;
const ENUMERATION = /^[A-Z][a-z]/;

const OPERATORS = new Map<ts.SyntaxKind, (a: number, b: number) => number>([
  [ts.SyntaxKind.PlusToken, (a, b) => a + b],
  [ts.SyntaxKind.MinusToken, (a, b) => a - b],
  [ts.SyntaxKind.AsteriskToken, (a, b) => a * b],
  [ts.SyntaxKind.LessThanLessThanToken, (a, b) => a << b],
]);

/** The occurrences of one name anywhere in the bundle. */
interface Uses {
  readonly declarations: ts.Node[];
  readonly writes: ts.Identifier[];
  readonly reads: ts.Identifier[];
}

/** Each value is padded to the length of its name, so that the source map stays valid. */
export function inlineConstants(bundle: string): string {
  const file = ts.createSourceFile('bundle.js', bundle, ts.ScriptTarget.Latest, true, ts.ScriptKind.JS);
  const values = new Map<string, number>();
  const replacements: [node: ts.Node, value: number][] = [];
  const constants = [...usesIn(file)].flatMap(([name, uses]) => {
    const definition = onlyDefinition(uses);
    return definition === undefined ? [] : [{ name, definition, reads: uses.reads }];
  });
  // A module comes after those that it imports.
  for (const { name, definition, reads } of constants.sort((a, b) => a.definition.pos - b.definition.pos)) {
    const value = CONSTANT.test(name) ? evaluate(definition, values) : undefined;
    if (value !== undefined) {
      values.set(name, value);
      // `1.toString()` would not parse.
      for (const read of reads) if (!ts.isPropertyAccessExpression(read.parent)) replacements.push([read, value]);
    } else if (ENUMERATION.test(name)) {
      replacements.push(...memberReads(definition, reads, values));
    }
  }

  let result = '';
  let copied = 0;
  for (const [node, value] of replacements.sort(([a], [b]) => a.pos - b.pos)) {
    const text = value < 0 ? `(${value})` : `${value}`;
    if (text.length > node.getWidth() || node.getText().includes('\n')) continue;
    result += bundle.slice(copied, node.getStart()) + text.padEnd(node.getWidth());
    copied = node.end;
  }
  return result + bundle.slice(copied);
}

function usesIn(file: ts.SourceFile): Map<string, Uses> {
  const all = new Map<string, Uses>();
  const visit = (node: ts.Node): void => {
    if (!ts.isIdentifier(node)) return ts.forEachChild(node, visit);
    if (!CONSTANT.test(node.text) && !ENUMERATION.test(node.text)) return;
    const uses = all.get(node.text) ?? { declarations: [], writes: [], reads: [] };
    all.set(node.text, uses);
    const parent = node.parent as ts.Node & { name?: ts.Node; propertyName?: ts.Node; label?: ts.Node };
    if (ts.isExportSpecifier(parent) || node === parent.propertyName || node === parent.label) return;
    if (node !== parent.name) (isWritten(node) ? uses.writes : uses.reads).push(node);
    else if (ts.isShorthandPropertyAssignment(parent) && isWritten(parent)) uses.writes.push(node);
    else if (!ts.isPropertyAccessExpression(parent) && !ts.isObjectLiteralElement(parent) && !ts.isClassElement(parent))
      uses.declarations.push(parent);
  };
  visit(file);
  return all;
}

/** Whether `node` is assigned to, alone or in a destructuring pattern. */
function isWritten(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isBinaryExpression(parent)) {
    const { kind } = parent.operatorToken;
    return parent.left === node && kind >= ts.SyntaxKind.FirstAssignment && kind <= ts.SyntaxKind.LastAssignment;
  }
  if (ts.isPrefixUnaryExpression(parent) || ts.isPostfixUnaryExpression(parent)) {
    return parent.operator === ts.SyntaxKind.PlusPlusToken || parent.operator === ts.SyntaxKind.MinusMinusToken;
  }
  if (ts.isForInStatement(parent) || ts.isForOfStatement(parent)) return parent.initializer === node;
  const isPattern =
    ts.isArrayLiteralExpression(parent) ||
    ts.isObjectLiteralExpression(parent) ||
    ts.isPropertyAssignment(parent) ||
    ts.isSpreadElement(parent) ||
    ts.isSpreadAssignment(parent);
  return ts.isDeleteExpression(parent) || (isPattern && isWritten(parent));
}

/** The expression that a variable is set to, if its name is unique and it is set only once, when its module is evaluated. */
function onlyDefinition({ declarations, writes, reads }: Uses): ts.Expression | undefined {
  const [declaration] = declarations;
  if (
    declarations.length !== 1 ||
    !ts.isVariableDeclaration(declaration!) ||
    !ts.isVariableStatement(declaration.parent.parent)
  )
    return undefined;
  const scope = declaration.parent.parent.parent;
  // A name outside that scope is a global.
  if (![...reads, ...writes].every((use) => use.pos >= scope.pos && use.end <= scope.end)) return undefined;
  if (declaration.initializer !== undefined) return writes.length === 0 ? declaration.initializer : undefined;
  const assignment = writes.length === 1 ? writes[0]!.parent : undefined;
  if (assignment === undefined || !ts.isBinaryExpression(assignment)) return undefined;
  return assignment.operatorToken.kind === ts.SyntaxKind.EqualsToken && isInLazyModule(assignment)
    ? assignment.right
    : undefined;
}

/** esbuild writes a module that is evaluated on demand as `__esm({ "file"() { STATEMENTS } })`. */
function isInLazyModule({ parent: statement }: ts.Node): boolean {
  const method = statement.parent.parent as ts.Node | undefined;
  if (!ts.isExpressionStatement(statement) || method === undefined || !ts.isMethodDeclaration(method)) return false;
  const call = method.parent.parent;
  return ts.isCallExpression(call) && call.expression.getText() === '__esm';
}

/** The reads `Name.MEMBER` of an object that has only numbers. None if any member is assigned to. */
function memberReads(
  definition: ts.Expression,
  reads: readonly ts.Identifier[],
  values: ReadonlyMap<string, number>,
): [ts.Node, number][] {
  if (!ts.isObjectLiteralExpression(definition) || reads.some(({ parent }) => isWritten(parent))) return [];
  const members = new Map<string, number>();
  for (const property of definition.properties) {
    const value = ts.isPropertyAssignment(property) ? evaluate(property.initializer, values) : undefined;
    if (value === undefined) return [];
    members.set(property.name!.getText(), value);
  }
  return reads.flatMap(({ parent }): [ts.Node, number][] => {
    if (!ts.isPropertyAccessExpression(parent) || ts.isPropertyAccessExpression(parent.parent)) return [];
    const value = members.get(parent.name.text);
    return value === undefined ? [] : [[parent, value]];
  });
}

/** Undefined unless the expression consists of numbers and known constants. */
function evaluate(node: ts.Expression, values: ReadonlyMap<string, number>): number | undefined {
  if (ts.isNumericLiteral(node)) return Number(node.text);
  if (ts.isIdentifier(node)) return values.get(node.text);
  if (ts.isParenthesizedExpression(node)) return evaluate(node.expression, values);
  if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.MinusToken) {
    const value = evaluate(node.operand, values);
    return value ? -value : undefined;
  }
  if (!ts.isBinaryExpression(node)) return undefined;
  const [a, b] = [evaluate(node.left, values), evaluate(node.right, values)];
  return a === undefined || b === undefined ? undefined : OPERATORS.get(node.operatorToken.kind)?.(a, b);
}
