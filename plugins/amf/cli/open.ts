import { B_01_01 } from 'chorale/sdk/library';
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

export async function openAmf(where: ConnectOptions): Promise<OpenAmf> {
  let listener: (severity: string, text: string) => void = () => undefined;
  const changed = (severity: string, text: string): void => listener(severity, text);
  const library = new AmfLibrary(where, undefined);
  const amf = await library.initialize({ changed }, B_01_01, { dispatch: 'automatic' });
  return {
    amf,
    follow: async (wanted) => {
      listener = wanted;
      await amf.follow();
    },
    close: () => void amf.finalize().catch(() => undefined),
  };
}
