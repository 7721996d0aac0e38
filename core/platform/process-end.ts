/** Like `process.exit`, but first writes what a pipe's reader has not taken yet, for up to `limitMs`. */
export async function flushAndExit(code?: number, limitMs?: number): Promise<never> {
  if (limitMs !== undefined) setTimeout(() => process.exit(code ?? process.exitCode), limitMs);
  const streams = [process.stdout, process.stderr];
  // A reader that is gone must not change the exit code.
  for (const stream of streams) stream.on('error', () => undefined);
  const pending = streams.filter((stream) => stream.writableLength > 0);
  await Promise.all(pending.map((stream) => new Promise((resolve) => stream.write('', resolve))));
  process.exit(code ?? process.exitCode);
}
