import { setTimeout as sleep } from 'node:timers/promises';
import { AisLibrary, B_01_01, SaError, daemonBindings, type ConnectOptions, type Operation } from 'chorale/sdk/library';
import { Amf, type AmfCallbacks } from '../client.js';
import { SERVICE } from '../protocol.js';

const RETRY_MS = 100;
const PATIENCE_MS = 30_000;

/** A connection to AMF, with the operations that only its commands use. */
export class OpenAmf extends Amf {
  perform<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    return this.call(operation, request);
  }

  close(): void {
    void this.finalize().catch(() => undefined);
  }
}

/** `changed` is called after `follow`. */
export function openAmf(where: ConnectOptions, changed?: AmfCallbacks['changed']): Promise<OpenAmf> {
  const library = new AisLibrary<AmfCallbacks, OpenAmf>(
    { service: SERVICE.name, versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
    daemonBindings(where),
  );
  return library.initialize({ ...(changed && { changed }) }, B_01_01, { dispatch: 'automatic' });
}

/** Repeats `work` for a while if it gets ERR_TRY_AGAIN. */
export async function retried<T>(work: () => Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
  for (const deadline = performance.now() + patienceMs; ; await sleep(RETRY_MS * (1 + Math.random()))) {
    try {
      return await work();
    } catch (error) {
      const isTemporary = error instanceof SaError && error.spec === 'SA_AIS_ERR_TRY_AGAIN';
      if (!isTemporary || performance.now() > deadline) throw error;
    }
  }
}
