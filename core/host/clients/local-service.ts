import type { ClientService } from './client-service.js';

/** A daemon service that needs no ring, so it is available before the first synchronization. */
export class LocalService implements ClientService {
  readonly alwaysOpen = true;
  readonly isFlowControlled = (): boolean => false;
  readonly isUnanswered = (): boolean => false;
  readonly isKept = (): boolean => false;
  readonly clientConnected = (): void => undefined;
  readonly clientDisconnected: ClientService['clientDisconnected'] = () => undefined;

  constructor(readonly name: string) {}

  /** The default handler never responds. */
  readonly request: ClientService['request'] = () => undefined;
}
