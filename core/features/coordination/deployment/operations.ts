import { Nothing, jsonCodec, ordered, type Codec } from '../../../client/protocol/operations.js';
import type { Report } from './contract.js';
import type { Proposal } from './state.js';

const Bytes: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => new Uint8Array(bytes) };

/** Only nodes send them. An `id` is that of the operator's change. */
export const Operations = {
  propose: ordered(0, jsonCodec<Proposal>(), Nothing),
  /** The next chunk of the sender's proposal. */
  chunk: ordered(1, Bytes, Nothing),
  commit: ordered(2, jsonCodec<{ readonly id: number }>(), Nothing),
  abort: ordered(3, Nothing, Nothing),
  remove: ordered(4, jsonCodec<{ readonly id: number; readonly service: string }>(), Nothing),
  /** The sender no longer has the state of a removed service. */
  deleted: ordered(5, jsonCodec<{ readonly service: string }>(), Nothing),
  report: ordered(6, jsonCodec<Report>(), Nothing),
  /** The service has a committed epoch: see `Charters.founded`. */
  founded: ordered(
    7,
    jsonCodec<{ readonly service: string; readonly history: number; readonly isNew: boolean }>(),
    Nothing,
  ),
  /** The plugin of this revision has failed before it has served, and the earlier code serves again. */
  revert: ordered(
    8,
    jsonCodec<{
      readonly service: string;
      readonly revision: number;
      readonly node: number;
      readonly problem: string;
    }>(),
    Nothing,
  ),
} as const;
