import { existsSync } from 'node:fs';
import { execFileSync } from '../../commands.js';
import { Card, canBuildCard } from './card.js';

/** Fault injection for the RDMA network of this process's tests. */
export interface Fabric {
  setPort(isUp: boolean): void;
  setAddress(address: string, isThere: boolean): void;
  /** Sets the MTU: 1024 (initially) or 4096. */
  setPacket(bytes: number): void;
  /** The stand-in; absent on the emulated machine, where tests that need it do not run. */
  readonly card?: Card;
}

/** On the emulated machine (../rdma-machine) the driver meets the real libibverbs and the kernel's own RoCE. */
export const isEmulated = existsSync('/sys/class/infiniband/rxe0');

/** One per node. */
export const ADDRESSES = [1, 2, 3, 4].map((host) => (isEmulated ? `10.79.0.${host}` : `127.0.0.${host}`));

/** The missing prerequisite of the driver's tests, or undefined. */
export const missing = isEmulated || canBuildCard ? undefined : "Debian's libibverbs-dev";

const ip = (...words: string[]): void => void execFileSync('ip', words);

const emulated: Fabric = {
  setPort: (isUp) => ip('link', 'set', 'rdma0', isUp ? 'up' : 'down'),
  setAddress: (address, isThere) => ip('addr', isThere ? 'add' : 'del', `${address}/24`, 'dev', 'rdma0'),
  setPacket: (bytes) =>
    ['cable', 'rdma0'].forEach((name) => ip('link', 'set', name, 'mtu', `${bytes === 4096 ? 4200 : 1500}`)),
};

function standIn(): Fabric {
  const card = new Card();
  card.plugIn();
  return {
    setPort: (isUp) => card.tell(`port ${isUp ? 'up' : 'down'}`),
    setAddress: (address, isThere) => card.tell(`address ${address} ${isThere ? 'back' : 'gone'}`),
    setPacket: (bytes) => card.tell(`mtu ${bytes}`),
    card,
  };
}

let made: Fabric | undefined;

/** One per process, because a process has one libibverbs. */
export function fabric(): Fabric {
  return (made ??= isEmulated ? emulated : standIn());
}
