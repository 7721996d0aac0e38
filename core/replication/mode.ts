import type { Guarantee, MessageReceiver } from '../base/ring.js';
import type { Steps } from '../base/turns.js';
import type { Client } from '../host/contract/client-handling.js';
import type { ServiceRing } from '../host/contract/service-ring.js';
import type { Codec } from '../client/protocol/operations.js';
import type { SyncParticipant } from '../host/sync/participant.js';
import type { Activation } from './engine-types.js';
import type { Expiries, ExpiriesOptions } from './expiries.js';
import type { LocalClients } from './local-clients.js';
import type { Expired, Gone } from './messages.proto.js';
import type { OwnerId } from './owner.js';
import type { RejoinRules } from './quorum/rejoin.js';
import type { SnapshotRecord } from './snapshot-blocks.js';
import type { Branch, Participant } from './state-transfer.js';

/** Orders the messages of a `ReplicatedEngine`, and keeps the members' states equal: in memory, or with a write-ahead log. */
export interface ReplicationMode extends Pick<SyncParticipant, 'syncInit' | 'syncProcess' | 'syncActivate'> {
  /** The ring as the service sees it. */
  readonly ring: ServiceRing;
  readonly expiries: Expiries;
  readonly messages: readonly MessageReceiver[];
  readonly isTransferring: boolean;
  /** The engine has been activated for the present membership, and its state is up to date. */
  readonly isCurrent: boolean;
  /** Its state differs from the others', so nothing that it derives from that may reach them. */
  readonly hasDiverged: boolean;
  /** All requests of clients have to wait, also local ones. */
  readonly postponesRequests: boolean;
  /** The place where a postponed request waits. Default: the ring. */
  postponed?(client: Client): Pick<ServiceRing, 'whenRoom'>;
  /** `submit` would not throw. */
  readonly takesChanges: boolean;
  /** An operation that cannot be decoded is left to the host, which drops it. Otherwise it is refused. */
  readonly dropsMalformed: boolean;
  /** Sends a client's operation, as its header and its body. Returns false if the ring is busy. */
  submit(parts: readonly Uint8Array[], guarantee: Guarantee, owner: OwnerId, call: number): boolean;
  /** Sends a message of the node itself, as soon as possible. */
  originate(kind: 'OPERATION' | 'GONE' | 'EXPIRED', body: Uint8Array, guarantee?: Guarantee): void;
  /** Sends the engine's last message. */
  stop(gone: Uint8Array): void;
  syncAbort?(): void;
  /** See `PluginCode.offered`. */
  offerChanged(): void;
  /** The service has an ordered operation with this id. */
  served?(operation: number): void;
  /** The handler of an ordered operation has returned this reply. */
  replied?<R>(codec: Codec<R>, reply: R): void;
  /** The handler of an ordered operation has a bug. Returns true if the engine goes on, so that only the call fails. */
  survives?(operation: number, sequence: number, thrown: unknown): boolean;
  /** Throws an SaError if not even a local operation may read the state. */
  checkReadable?(): void;
  /** A user's handler runs outside the total order, and may change the state by mistake. */
  mayHaveChanged?(): void;
  /** Throws if a client's call of this ordered operation has to wait. */
  checkOrdered?(operation: number): void;
}

/** A `ReplicatedEngine` as its mode sees it. The engine documents the methods of the service. */
export interface EnginePort<S> extends Pick<ExpiriesOptions, 'rank' | 'announce'> {
  readonly id: number;
  readonly name: string;
  /** The incarnation of the engine. */
  readonly run: number;
  /** The newest generation of its rules. */
  readonly generation: number;
  readonly clients: LocalClients;
  defersMessages(): boolean;
  state(): S;
  participants(): ReadonlyMap<number, Participant>;
  /** Replaces these members of the engine. */
  assign(members: { state?: S; generation?: number; participants?: ReadonlyMap<number, Participant> }): void;
  /** Undefined if the service has no ordered operation with this id. */
  guaranteeOf(operation: number): Guarantee | undefined;
  announcement(): Uint8Array;
  stage(): S;
  /** Undefined if the service does not say. */
  hasStateToKeep(): boolean | undefined;
  load(stage: S, record: Uint8Array): void;
  snapshot(state: S, generation?: number): Iterable<SnapshotRecord<S>>;
  /** @internal Undefined if a digest is computed from `snapshot`. */
  comparedRecords(state: S): Iterable<SnapshotRecord<S>> | undefined;
  /** Undefined if the service has only `snapshot`. */
  stableSnapshotInSteps(state: S, generation: number): Steps<Iterable<SnapshotRecord<S>>> | undefined;
  merge(branches: readonly Branch<S>[]): S;
  /** Undefined if the service merges in a single call. */
  mergeInSteps(branches: readonly Branch<S>[]): Iterator<void, S> | undefined;
  rejoinRules(): RejoinRules<S> | undefined;
  quorumLost(): void;
  /** The state is from a stored snapshot, so all of its owners have ended. */
  allOwnersGone(): void;
  /** The participants have the same state. */
  activate(activation: Activation): void;
  onOperation(message: Uint8Array, sender: number, sequence: number): void;
  /** Returns false if the sender's engine is not a participant. */
  onGone(gone: Gone, sender: number): boolean;
  onExpired(expired: Expired, sequence: number): void;
}
