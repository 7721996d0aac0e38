import type { CapabilityUser } from '../../../host/contract/capabilities.js';
import type { ConfigEvent, ManagedConfig, Outcome, Prepared } from '../engine/contract.js';
import type { Change } from '../engine/messages.proto.js';
import type { EventPort, EventPorts } from '../../../daemon/capabilities/event-ports.js';

/** `ManagedConfig` with promises, none of which rejects. */
export interface ConfigWork {
  follow(events: EventPort<ConfigEvent>): void;
  answer(id: number, outcome: Outcome): void;
  progress(id: number, text: string): void;
  prepare(version: number, change: Change): Promise<Prepared>;
  install(version: number): Promise<string | undefined>;
  tryOut(version: number): Promise<string | undefined>;
  revert(): Promise<void>;
  keepAlternate(version: number): Promise<string | undefined>;
  forgetAlternate(): void;
  discard(version: number): void;
  read(): Promise<{ readonly text: string; readonly history?: string | undefined } | undefined>;
  retire(): void;
}

/** The engine's capability. Results pass through ports, so a replay, which has no `work`, gets them from the recording. */
export function managedConfigOf(user: CapabilityUser, ports: EventPorts, work?: ConfigWork): ManagedConfig {
  const call = <Result>(what: string, result: Promise<Result> | undefined, done: (result: Result) => void): void => {
    const port = ports.open<{ value: Result }>(user, what, ({ value }) => done(value));
    void result?.then((value) => {
      port.emit({ value });
      port.close();
    });
  };
  return {
    follow: (listener) => {
      const port = ports.open(user, 'an event of the configuration', listener);
      work?.follow(port);
    },
    answer: (id, outcome) => work?.answer(id, outcome),
    progress: (id, text) => work?.progress(id, text),
    prepare: (version, change, done) => call('a prepared configuration', work?.prepare(version, change), done),
    install: (version, done) => call('an installed configuration', work?.install(version), done),
    tryOut: (version, done) => call('a configuration on trial', work?.tryOut(version), done),
    revert: (done) => call('a reverted configuration', work?.revert(), done),
    keepAlternate: (version, done) => call('an alternate configuration', work?.keepAlternate(version), done),
    forgetAlternate: () => work?.forgetAlternate(),
    discard: (version) => work?.discard(version),
    read: (done) => call('the configuration file', work?.read(), (file) => done(file?.text, file?.history)),
    retire: () => work?.retire(),
  };
}
