import { CLUSTER_LINES_KEY } from '../../base/cluster-document.js';
import { CsError } from '../../base/errors.js';
import { isDocumentKey } from '../../base/passwords.js';
import {
  ValueType,
  isNumeric,
  numberValue,
  readNumber,
  stringValue,
  type CmapValue,
  type NumericType,
} from '../cmap/protocol.js';
import { nameOf } from './protocol.js';
import type { Tree, TreeObject } from './tree.js';

/* The tree in the form that programs of Corosync 1 expect. */

/** cmap numbers or names repeated sections, as in `service.0`. In Corosync 1 they are siblings of one name. */
const REPEATED =
  /^((nodelist\.node|totem\.interface(\.\d+\.member)?|service|access|rings\.ring)\.\d+|logging\.logger_subsys\.[^.]+)\.$/;

const isRepeated = ({ prefix, document }: TreeObject): boolean => document === undefined && REPEATED.test(prefix);

/** cmap has the address of a `member` section under such a key. The defaults add it as `memberaddr` of an object. */
export const MEMBER_KEY = /^totem\.interface\.\d+\.member\.\d+$/;

/** The documents appear as objects, and their JSON would end an iteration, whose values have at most 256 bytes. */
export function isListed({ prefix, document }: TreeObject, key: string): boolean {
  const path = prefix + key;
  return document !== undefined || !(isDocumentKey(path) || path === CLUSTER_LINES_KEY || MEMBER_KEY.test(path));
}

/** Whether the object only has, or is about to get, the instances of a repeated section. */
export function isContainer({ prefix, isExplicit, isBeingDestroyed, document }: TreeObject): boolean {
  return !isExplicit && !isBeingDestroyed && document === undefined && REPEATED.test(`${prefix}0.`);
}

export const keysOf = (object: TreeObject): string[] => [...object.keys.keys()].filter((key) => isListed(object, key));

export const parentOf = (object: TreeObject): TreeObject =>
  (isRepeated(object) ? object.parent!.parent : object.parent) ?? object;

export const objectName = (object: TreeObject): string =>
  nameOf((isRepeated(object) ? object.parent! : object).segment);

export function childrenOf(tree: Tree, object: TreeObject): TreeObject[] {
  const children = [...object.children.values()].flatMap((child) => {
    if (isRepeated(child)) return [];
    const instances = [...child.children.values()].filter(isRepeated);
    instances.sort((a, b) => Number(a.segment) - Number(b.segment) || 0);
    const isShown = child.isExplicit || child.children.size > instances.length || keysOf(child).length > 0;
    return isShown ? [...instances, child] : instances;
  });
  return object === tree.root ? [...tree.documents.values(), ...children] : children;
}

/** confdb's types are those of cmap from 16 bits on, in the same order. */
export const C_TYPE_OFFSET = ValueType.I16;

/**
 * Corosync 1 has no 8-bit types, and keeps the values of its configuration file as text.
 * @param required the type of the key's directive, if it has one
 */
export function toC(value: CmapValue, required: ValueType | undefined): CmapValue {
  if (!isNumeric(value.type)) return value;
  if (required !== undefined) return stringValue(String(readNumber(value)));
  if (value.type >= C_TYPE_OFFSET) return value;
  return numberValue(value.type === ValueType.I8 ? ValueType.I16 : ValueType.U16, readNumber(value));
}

/**
 * The reverse of `toC`. Throws ERR_INVALID_PARAM for a value that does not fit.
 * @param wanted the type in which the key is stored
 */
export function fromC({ type, bytes }: CmapValue, wanted: ValueType = type): CmapValue {
  const isText = type === ValueType.STRING || (type === ValueType.BINARY && wanted !== type);
  if (!isText) {
    const isWidened = wanted < C_TYPE_OFFSET && type <= ValueType.U16 && bytes.length === 2;
    return isWidened ? integer(wanted as NumericType, String(readNumber({ type, bytes }))) : { type, bytes };
  }
  // Programs pass the length of a string with its terminator, without it, or that of its whole buffer.
  const text = bytes.includes(0) ? bytes.subarray(0, bytes.indexOf(0)) : bytes;
  return isNumeric(wanted) ? integer(wanted, new TextDecoder().decode(text)) : { type: ValueType.STRING, bytes: text };
}

function integer(type: NumericType, text: string): CmapValue {
  const value = /^-?\d{1,20}$/.test(text) ? numberValue(type, BigInt(text)) : undefined;
  if (value !== undefined && BigInt(readNumber(value)) === BigInt(text)) return value;
  throw new CsError('ERR_INVALID_PARAM', 'the value is not a decimal number in the range of the key');
}
