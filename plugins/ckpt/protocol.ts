import { SERVICE_IDS, Nothing, local, notice, ordered } from 'chorale/sdk/library';
import {
  Changes,
  ChangesRequest,
  ExpirationRequest,
  HandleRequest,
  IterateRequest,
  IterationRequest,
  NameRequest,
  NextReply,
  NextRequest,
  OpenReply,
  OpenRequest,
  OverwriteRequest,
  PartRequest,
  Piece,
  ReadReply,
  ReadRequest,
  Replaced,
  RestRequest,
  RetentionRequest,
  SectionCreateRequest,
  SectionId,
  SectionRequest,
  Status,
  TrackRequest,
  WholeReply,
  WholeRequest,
  WriteReply,
  WriteRequest,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.ckpt, name: 'ckpt' } as const;

const safe = { safe: true };

/**
 * `safe` operations are answered once every replica has them. `status`, `read` and `iterate` are multicast only if the local replica
 * might lack a write that has returned: see read-routing.ts.
 */
export const Operations = {
  open: ordered(0, OpenRequest, OpenReply, safe),
  close: ordered(1, HandleRequest, Nothing),
  unlink: ordered(2, NameRequest, Nothing, safe),
  retentionSet: ordered(3, RetentionRequest, Nothing, safe),
  activeSet: ordered(4, HandleRequest, Nothing, safe),
  status: ordered(5, HandleRequest, Status),
  sectionCreate: ordered(6, SectionCreateRequest, SectionId, safe),
  sectionDelete: ordered(7, SectionRequest, Nothing, safe),
  expirationSet: ordered(8, ExpirationRequest, Nothing, safe),
  /** For checkpoints with WR_ALL_REPLICAS. */
  write: ordered(9, WriteRequest, WriteReply, { safe: true, inPlace: true }),
  overwrite: ordered(10, OverwriteRequest, Nothing, safe),
  /** For the other checkpoints: answered when the local replica has the data, and the active one. */
  writeActive: ordered(11, WriteRequest, WriteReply, { inPlace: true }),
  overwriteActive: ordered(12, OverwriteRequest, Nothing),
  read: ordered(13, ReadRequest, ReadReply),
  /** Fetches the data that did not fit in a read's reply. */
  readRest: local(14, RestRequest, Piece),
  synchronize: ordered(15, HandleRequest, Nothing, safe),
  iterate: ordered(16, IterateRequest, Nothing),
  iterateNext: local(17, NextRequest, NextReply),
  iterateEnd: local(18, IterationRequest, Nothing),
  part: ordered(19, PartRequest, Nothing, { inPlace: true }),
  whole: ordered(20, WholeRequest, WholeReply, safe),
  track: local(21, TrackRequest, Nothing),
  trackStop: local(22, HandleRequest, Nothing),
  changes: local(23, ChangesRequest, Changes),
} as const;

export const replaced = notice(1, Replaced);
/** A tracked handle has changes to fetch. */
export const changed = notice(2, HandleRequest);

/** SaCkptCheckpointCreationFlagsT, without SA_CKPT_: one of the first three, COLLOCATED may be added. */
export const CreationFlags = {
  WR_ALL_REPLICAS: 0x1,
  WR_ACTIVE_REPLICA: 0x2,
  WR_ACTIVE_REPLICA_WEAK: 0x4,
  CHECKPOINT_COLLOCATED: 0x8,
} as const;

/** SaCkptCheckpointOpenFlagsT, without SA_CKPT_CHECKPOINT_. */
export const OpenFlags = { READ: 0x1, WRITE: 0x2, CREATE: 0x4 } as const;

/** SaCkptSectionStateT, without SA_CKPT_SECTION_. Writes are atomic, so a section is never CORRUPTED. */
export const SectionState = { VALID: 1, CORRUPTED: 2 } as const;
export type SectionState = (typeof SectionState)[keyof typeof SectionState];

/** SaCkptSectionsChosenT, without SA_CKPT_SECTIONS_. */
export const SectionsChosen = {
  FOREVER: 1,
  LEQ_EXPIRATION_TIME: 2,
  GEQ_EXPIRATION_TIME: 3,
  CORRUPTED: 4,
  ANY: 5,
} as const;
export type SectionsChosen = (typeof SectionsChosen)[keyof typeof SectionsChosen];

/** SA_CKPT_DEFAULT_SECTION_ID: the only section of a checkpoint with maxSections 1. */
export const SA_CKPT_DEFAULT_SECTION_ID = new Uint8Array(0);
/** SA_CKPT_GENERATED_SECTION_ID: the service generates the id. */
export const SA_CKPT_GENERATED_SECTION_ID = new Uint8Array(0);

/** A longer request is sent in parts, whose fixed cost would be a fifth of a shorter one's time. */
export const LONG_REQUEST_BYTES = 512 * 1024;
/** The same with `qb_ipc_type: socket`. A datagram has 416 KiB under the usual net.core.wmem_max, and needs room for the longest section id. */
export const LONG_DATAGRAM_BYTES = 350 * 1024;
/** An element of a vector counts as this much besides its id and data, because a node decodes one message in one step. */
export const ELEMENT_BYTES = 128;
/** The size of the parts of a long read, each of which is a round trip. It fits the same datagram as `LONG_DATAGRAM_BYTES`. */
export const READ_PART_BYTES = 320 * 1024;
/** The size of the parts of long requests. */
export const PART_BYTES = 128 * 1024;
/** So many fit into the memory that a client shares with its daemon, so none has to poll for room. */
export const PARTS_IN_FLIGHT = 6;

/** The most sections in one reply to an iteration or a follower. */
export const MAX_BATCH = 1024;
