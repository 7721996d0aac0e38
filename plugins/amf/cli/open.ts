import { B_01_01, CsError, SaError } from 'chorale/sdk/library';
import type { ConnectOptions } from 'chorale/sdk/library';
import { AmfLibrary } from '../index.js';
import type { Amf } from '../index.js';

/** A connection to AMF, with its change notifications. */
export interface OpenAmf {
  readonly amf: Amf;
  /** Subscribes to changes. */
  follow(changed: (severity: string, text: string) => void): Promise<void>;
  close(): void;
}

/** Rejects with a CsError, like the other services that commands use. */
export async function openAmf(where: ConnectOptions): Promise<OpenAmf> {
  let listener: (severity: string, text: string) => void = () => undefined;
  const changed = (severity: string, text: string): void => listener(severity, text);
  const library = new AmfLibrary(where, undefined);
  const amf = await asCsError(library.initialize({ changed }, B_01_01, { dispatch: 'automatic' }));
  return {
    amf: new Proxy(amf, {
      get: (target, name) => {
        const value = Reflect.get(target, name) as unknown;
        if (typeof value !== 'function') return value;
        return (...words: unknown[]): unknown => {
          const result = (value as (...words: unknown[]) => unknown).apply(target, words);
          return result instanceof Promise ? asCsError(result) : result;
        };
      },
    }),
    follow: async (wanted) => {
      listener = wanted;
      await asCsError(amf.follow());
    },
    close: () => void amf.finalize().catch(() => undefined),
  };
}

/** SaError and CsError share their codes. */
async function asCsError<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof SaError ? new CsError(error.code, error.advice) : error;
  }
}
