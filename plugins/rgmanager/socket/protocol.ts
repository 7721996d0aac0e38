import {
  RESULT_NUMBERS,
  STATE_NUMBERS,
  type ManagerRequest,
  type RequestResult,
  type ServiceStatus,
} from '../types.js';
import { flagBitsOf } from './view.js';

/** The commands in a message's header. */
export const Command = {
  SUCCESS: 0,
  FAIL: 1,
  STATUS: 4,
  STATUS_NODE: 12,
  LOCK: 19,
  UNLOCK: 20,
  QUERY_LOCK: 21,
  ACTION: 0x138582,
} as const;

/** The actions of `clusvcadm`, by their numbers. */
export const ACTIONS: ReadonlyMap<number, ManagerRequest['action']> = new Map([
  [5, 'disable'],
  [8, 'restart'],
  [11, 'enable'],
  [13, 'relocate'],
  [17, 'stop'],
  [22, 'migrate'],
  [23, 'freeze'],
  [24, 'unfreeze'],
  [26, 'convalesce'],
]);

/** Before each message: its length in the host's byte order, which is little-endian on all supported CPUs, and a control byte. */
const FRAME_BYTES = 8;
const CONTROL_DATA = 4;
const MAX_MESSAGE_BYTES = 4096;

const HEADER_MAGIC = 0x123abc00;
const HEADER_BYTES = 24;
const NAME_BYTES = 64;
/** The offset of the fields after the service's name. */
const FIELDS = HEADER_BYTES + NAME_BYTES;
const ACTION_BYTES = FIELDS + 16;
const STATE_BYTES = FIELDS + 40;
const STATE_MAGIC = 0x11398fed;

export interface ToolRequest {
  readonly command: number;
  readonly argument: number;
  /** Of `Command.ACTION`. `nodeId` is 0 if the caller names no node. */
  readonly action?: { readonly number: number; readonly service: string; readonly nodeId: number };
}

/** The first request of a connection; undefined while it is incomplete. */
export function requestIn(bytes: Uint8Array): ToolRequest | 'invalid' | undefined {
  if (bytes.length < FRAME_BYTES) return undefined;
  const length = viewOf(bytes).getUint32(0, true);
  if (bytes[4] !== CONTROL_DATA || length < HEADER_BYTES || length > MAX_MESSAGE_BYTES) return 'invalid';
  if (bytes.length < FRAME_BYTES + length) return undefined;
  const message = bytes.subarray(FRAME_BYTES, FRAME_BYTES + length);
  const view = viewOf(message);
  if (view.getUint32(0) !== HEADER_MAGIC || view.getUint32(4) !== length) return 'invalid';
  const header = { command: view.getUint32(8), argument: view.getUint32(12) };
  if (header.command !== Command.ACTION) return header;
  if (message.length < ACTION_BYTES) return 'invalid';
  const name = message.subarray(HEADER_BYTES, FIELDS);
  const service = new TextDecoder().decode(name.includes(0) ? name.subarray(0, name.indexOf(0)) : name);
  return { ...header, action: { number: view.getUint32(FIELDS), service, nodeId: view.getUint32(FIELDS + 8) } };
}

/** A message that has only a header. */
export function simpleReply(command: number, argument = 0): Uint8Array {
  return message(command, HEADER_BYTES, (view) => view.setInt32(12, argument));
}

export function actionReply(
  { number, service }: NonNullable<ToolRequest['action']>,
  { code, owner = 0 }: Pick<RequestResult, 'code' | 'owner'>,
): Uint8Array {
  return message(Command.ACTION, ACTION_BYTES, (view) => {
    setName(view, service);
    view.setUint32(FIELDS, number);
    view.setUint32(FIELDS + 8, owner);
    view.setInt32(FIELDS + 12, RESULT_NUMBERS[code]);
  });
}

export function stateReply(service: ServiceStatus): Uint8Array {
  return message(Command.STATUS, STATE_BYTES, (view) => {
    setName(view, service.name);
    view.setUint32(FIELDS + 4, STATE_MAGIC);
    view.setUint32(FIELDS + 8, service.owner ?? 0);
    view.setUint32(FIELDS + 12, service.lastOwner ?? 0);
    view.setUint32(FIELDS + 16, STATE_NUMBERS[service.state]);
    view.setUint32(FIELDS + 20, service.restarts);
    view.setBigUint64(FIELDS + 24, BigInt(Math.floor(service.lastTransitionMs / 1000)));
    view.setUint32(FIELDS + 32, flagBitsOf(service));
  });
}

function message(command: number, length: number, fill: (view: DataView) => void): Uint8Array {
  const bytes = new Uint8Array(FRAME_BYTES + length);
  viewOf(bytes).setUint32(0, length, true);
  bytes[4] = CONTROL_DATA;
  const view = viewOf(bytes.subarray(FRAME_BYTES));
  view.setUint32(0, HEADER_MAGIC);
  view.setUint32(4, length);
  view.setUint32(8, command);
  fill(view);
  return bytes;
}

/** The tools rely on the NUL at the end. */
function setName({ buffer, byteOffset }: DataView, name: string): void {
  new TextEncoder().encodeInto(name, new Uint8Array(buffer, byteOffset + HEADER_BYTES, NAME_BYTES - 1));
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
