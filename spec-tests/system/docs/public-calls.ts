import ts from 'typescript';

/** A function, a class or a method that a program can reach from an import path. */
export interface PublicCall {
  /** Such as `chorale/cpg Cpg.join`. */
  readonly name: string;
  readonly isDocumented: boolean;
}

/** Reads the declarations of each import path, and leaves out what the API reference leaves out. */
export function publicCalls(importPaths: ReadonlyMap<string, string>): PublicCall[] {
  const options = { module: ts.ModuleKind.NodeNext, lib: ['lib.es2023.d.ts'], types: [] };
  const program = ts.createProgram([...importPaths.values()], options);
  const checker = program.getTypeChecker();
  const calls = new Map<ts.Declaration, PublicCall>();

  const isCallable = (symbol: ts.Symbol): boolean =>
    (symbol.flags & (ts.SymbolFlags.Function | ts.SymbolFlags.Class | ts.SymbolFlags.Method)) !== 0 ||
    ((symbol.flags & ts.SymbolFlags.Variable) !== 0 && checker.getTypeOfSymbol(symbol).getCallSignatures().length > 0);
  const isShown = (symbol: ts.Symbol): boolean => {
    const declaration = symbol.declarations?.[0];
    if (declaration === undefined || declaration.getSourceFile().fileName.includes('/node_modules/')) return false;
    const isPrivate = (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) !== 0;
    return !isPrivate && !symbol.getJsDocTags(checker).some(({ name }) => name === 'internal');
  };
  const add = (symbol: ts.Symbol, name: string): void => {
    // The language defines the methods that a symbol names, such as those for `using` and `for await`.
    if (!isCallable(symbol) || symbol.name.startsWith('__@') || calls.has(symbol.declarations![0]!)) return;
    const isDeprecated = symbol.getJsDocTags(checker).some((tag) => tag.name === 'deprecated');
    const isDocumented = isDeprecated || symbol.getDocumentationComment(checker).length > 0;
    calls.set(symbol.declarations![0]!, { name, isDocumented });
  };

  for (const [path, file] of importPaths) {
    for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)) {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      if (!isShown(symbol)) continue;
      add(symbol, `${path} ${exported.name}`);
      if ((symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) === 0) continue;
      const statics = symbol.flags & ts.SymbolFlags.Class ? checker.getTypeOfSymbol(symbol).getProperties() : [];
      for (const member of [...checker.getDeclaredTypeOfSymbol(symbol).getProperties(), ...statics].filter(isShown)) {
        add(member, `${path} ${exported.name}.${member.name}`);
      }
    }
  }
  return [...calls.values()];
}
