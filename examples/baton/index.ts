import { AisHandle, AisLibrary, B_01_01, SA_TIME_END, daemonBindings, definePlugin } from 'chorale/sdk';
import type { LibraryOptions, SaTime, Session } from 'chorale/sdk';
import { BatonEngine } from './engine.js';
import { Operations, SERVICE, wanted } from './protocol.js';

interface Callbacks {
  batonWanted(name: string): void;
}

export class BatonLibrary extends AisLibrary<Callbacks, Baton> {
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Baton(session) },
      daemonBindings(options),
    );
  }
}

export class Baton extends AisHandle<Callbacks> {
  constructor(session: Session<Callbacks>) {
    super(session);
    this.onNotice(wanted, (name) => {
      const { batonWanted } = this.callbacks;
      if (batonWanted) this.queue(() => batonWanted(name));
    });
  }

  /** Waits for the baton. Rejects with ERR_TIMEOUT, and passes on a baton that arrives later. */
  async take(name: string, timeout: SaTime = SA_TIME_END): Promise<void> {
    await this.call(Operations.take, name, { timeout, late: () => void this.pass() });
  }

  async pass(): Promise<void> {
    await this.call(Operations.pass, {});
  }
}

export default definePlugin({
  name: 'baton',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  create: (context) => new BatonEngine(context),
});
