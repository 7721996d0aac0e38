import type { ServiceIdentifier } from '../contract/container.js';
import type { HostedService } from '../hosted-service.js';

const NONE: readonly never[] = [];

interface Entry {
  readonly services: readonly HostedService[];
  readonly values: readonly unknown[];
}

/** The loaded services by the tokens that they provide. The authority asks it for every request, so a lookup allocates nothing. */
export class ServiceDirectory {
  private readonly entries = new Map<ServiceIdentifier, Entry>();

  add(service: HostedService, provided: ReadonlyMap<ServiceIdentifier, unknown>): void {
    for (const [token, value] of provided) {
      const entry = { services: [...this.services(token), service], values: [...this.values(token), value] };
      this.entries.set(token, entry);
    }
  }

  remove(service: HostedService): void {
    for (const [token, { services, values }] of this.entries) {
      const at = services.indexOf(service);
      if (at < 0) continue;
      const without = <T>(list: readonly T[]): T[] => list.filter((_, index) => index !== at);
      if (services.length === 1) this.entries.delete(token);
      else this.entries.set(token, { services: without(services), values: without(values) });
    }
  }

  /** The services that provide the token, in any state. */
  services(token: ServiceIdentifier): readonly HostedService[] {
    return this.entries.get(token)?.services ?? NONE;
  }

  /** The objects of those services, in the same order. */
  readonly values = <T>(token: ServiceIdentifier<T>): readonly T[] =>
    (this.entries.get(token)?.values ?? NONE) as readonly T[];

  /** The object of the first service that provides the token and runs. */
  running<T>(token: ServiceIdentifier<T>): T | undefined {
    return this.values(token)[this.services(token).findIndex(isRunning)];
  }
}

export function isRunning(service: HostedService): boolean {
  return service.running;
}
