import type { ClientService } from './client-hub.js';

/** A service of the daemon that needs no ring and keeps nothing for a client, so it is open before the first synchronization. */
export class LocalService implements ClientService {
  readonly alwaysOpen = true;
  readonly isFlowControlled = (): boolean => false;
  readonly isUnanswered = (): boolean => false;
  readonly isKept = (): boolean => false;
  readonly clientConnected = (): void => undefined;
  readonly clientDisconnected = (): void => undefined;

  constructor(readonly name: string) {}

  /** Without an override nothing is answered. */
  readonly request: ClientService['request'] = () => undefined;
}
