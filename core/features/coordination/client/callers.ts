const MAX_FRAMES = 64;

/**
 * The functions that have called `callee` or await it, innermost first, each as the place where it is defined. It is empty if the
 * runtime does not tell. AsyncLocalStorage cannot mark the body of a loop, and would slow down every promise of the program.
 */
export function callersOf(callee: (...values: never[]) => unknown, limit = MAX_FRAMES): string[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: unknown } = {};
  try {
    // An assignment would throw under --frozen-intrinsics.
    Reflect.set(Error, 'stackTraceLimit', limit);
    Reflect.set(Error, 'prepareStackTrace', (_error: Error, sites: NodeJS.CallSite[]) => sites.map(placeOf));
    Error.captureStackTrace(trace, callee);
    return Array.isArray(trace.stack) ? (trace.stack as string[]) : [];
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  }
}

/** The function that calls this one, as `callersOf` names it. */
export function currentFunction(): string | undefined {
  return callersOf(currentFunction, 1)[0];
}

function placeOf(site: NodeJS.CallSite): string {
  return `${site.getFileName() ?? site.getEvalOrigin()}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}`;
}
