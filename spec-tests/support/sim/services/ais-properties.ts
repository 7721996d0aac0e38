import type { ProcessInfo } from '../checker/history.js';
import type { Property } from '../checker/violation.js';
import type { AisLog } from './ais-client.js';
import type { ServiceLog } from './service-load.js';

/** The state of a node and its clients at the end of the run. */
export interface AisEnd {
  readonly process: ProcessInfo;
  /** The members last reported to the CLM client; undefined if it does not track. */
  readonly members: readonly number[] | undefined;
  /** The locks held by the LCK client. */
  readonly held: readonly { readonly resource: string; readonly isExclusive: boolean }[];
  /** The state of each service, as the node dumps it. */
  readonly services: Readonly<Record<string, unknown>>;
}

/** The checked part of the MSG engine's dump. */
interface MsgDump {
  readonly queues?: Readonly<
    Record<string, { readonly messages: readonly unknown[][]; readonly taken?: readonly unknown[] }>
  >;
}

/** Extracts the replicated part of each service's dump. */
const REPLICATED: Readonly<Record<string, (dump: unknown) => unknown>> = {
  clm: (dump) => dump,
  ckpt: (dump) => dump,
  lck: (dump) => dump,
  msg: (dump) => dump,
  evt: (dump) => (dump as { channels: unknown }).channels,
};

export function aisProperties(
  ends: readonly AisEnd[],
  { waiting, stored, got }: Pick<AisLog, 'waiting' | 'stored' | 'got'>,
  log: ServiceLog,
): Property[] {
  const byPartition = (components: readonly (readonly number[])[]): AisEnd[][] =>
    components.map((nodes) => ends.filter(({ process }) => nodes.includes(process.nodeId)));
  return [
    {
      name: 'ais: every request is answered',
      check: ({ ending }, report) => {
        if (ending === undefined) return;
        for (const { process, who, what, at } of waiting) {
          if (log.isAlive(process) && !report(at, `${who} is still waiting for its call to ${what}`)) return;
        }
      },
    },
    {
      name: 'ais: replicated state converges',
      check: ({ ending }, report) => {
        for (const part of byPartition(ending?.components ?? [])) {
          for (const [service, replicated] of Object.entries(REPLICATED)) {
            const known = part.map((end) => canonicalJson(replicated(end.services[service])));
            const other = known.findIndex((text) => text !== known[0]);
            if (other < 0) continue;
            const [first, second] = [part[0]!.process, part[other]!.process];
            const text = `${service} is ${known[0]} at node ${first.nodeId}, but ${known[other]} at node ${second.nodeId}`;
            if (!report(log.now, text)) return;
          }
        }
      },
    },
    {
      name: 'clm: the final view matches the ring',
      check: ({ ending }, report) => {
        for (const nodes of ending?.components ?? []) {
          const right = [...nodes].sort((a, b) => a - b).join(' ');
          for (const { process, members } of ends) {
            if (!nodes.includes(process.nodeId) || members === undefined || members.join(' ') === right) continue;
            const text = `node ${process.nodeId}'s client last saw members ${members.join(' ')}; expected ${right}`;
            if (!report(log.now, text)) return;
          }
        }
      },
    },
    {
      name: 'msg: no acknowledged message is lost if every process survives',
      check: ({ ending, history }, report) => {
        if (ending?.components.length !== 1 || ends.length !== history.processes.length) return;
        const unread = new Map<string, number[]>();
        for (const [number, queue] of stored)
          if (!got.has(number)) unread.set(queue, [...(unread.get(queue) ?? []), number]);
        const { queues = {} } = (ends[0]?.services['msg'] ?? {}) as MsgDump;
        for (const [queue, numbers] of unread) {
          const { messages = [], taken = [] } = queues[queue] ?? {};
          const there = messages.flat().length + taken.length;
          if (there >= numbers.length) continue;
          if (!report(log.now, `${queue} has ${there} messages; never received: ${numbers.join(', ')}`)) return;
        }
      },
    },
    {
      name: 'lck: no conflicting locks are held at the end',
      check: ({ ending }, report) => {
        for (const part of byPartition(ending?.components ?? [])) {
          const held = part.flatMap((end) => end.held.map((lock) => ({ ...lock, nodeId: end.process.nodeId })));
          for (const { resource, isExclusive, nodeId } of held) {
            const all = held.filter((other) => other.resource === resource);
            if (!isExclusive || all.length === 1) continue;
            const who = all
              .map((lock) => `node ${lock.nodeId} ${lock.isExclusive ? 'exclusively' : 'shared'}`)
              .join(', ');
            if (!report(log.now, `node ${nodeId} holds ${resource} exclusively; it is held by ${who}`)) return;
          }
        }
      },
    },
  ];
}

/** Serializes a value with sorted keys, so that equal values give equal text. */
function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : typeof part === 'bigint'
        ? `${part}`
        : part,
  );
}
