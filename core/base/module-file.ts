/**
 * The URL of a file relative to a module, for a manifest that is exported together with a client library. Unlike
 * `new URL(path, import.meta.url)`, it lets programs bundle that library: a CommonJS bundle has no URL, and never opens the file.
 */
export function moduleFile(path: string, moduleUrl: string | undefined): URL {
  return new URL(path, moduleUrl ?? 'file:///');
}
