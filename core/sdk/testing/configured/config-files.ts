import { decodeConfig } from '../../../platform/text/decode.js';
import type { ConfigFileSystem } from '../../../features/management/daemon/config-host.js';
import type { SimMachine } from '../machine/machine.js';

const CALL_MS = 0.5;

/** The files of a machine, for a push. Each call takes virtual time, so a daemon can end between any two. */
export function configFilesOf(machine: SimMachine, delay: (milliseconds: number) => Promise<void>): ConfigFileSystem {
  const { files } = machine;
  const call = <Result>(action: () => Result): Promise<Result> => delay(CALL_MS).then(action);
  const read = (path: string): string => files.get(path) ?? fail('ENOENT', path);
  return {
    stat: (path) => call(() => ({ size: Buffer.byteLength(read(path)), mode: 0o644, uid: 0, gid: 0 })),
    realpath: async (path) => (files.has(path) ? path : fail('ENOENT', path)),
    readFile: (path) => call(() => Buffer.from(read(path))),
    readdir: (directory) => call(() => machine.list(directory)),
    link: (existing, path) =>
      call(() => void (files.has(path) ? fail('EEXIST', path) : files.set(path, read(existing)))),
    rename: (from, to) => call(() => void files.set(to, read(from)).delete(from)),
    rm: (path, options) => call(() => void (files.delete(path) || options?.force || fail('ENOENT', path))),
    replaceFile: (path, bytes) =>
      call(() => void (machine.disk.trouble === 'full' ? fail('ENOSPC', path) : files.set(path, decodeConfig(bytes)))),
    syncDirectory: () => delay(CALL_MS),
    restrictIfSecret: async () => undefined,
  };
}

function fail(code: string, path: string): never {
  throw Object.assign(new Error(`${code}: ${path}`), { code });
}
