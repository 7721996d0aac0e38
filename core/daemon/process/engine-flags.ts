import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** Bytes of the space of new objects, both halves. */
const NEW_SPACE = 4 * 1024 * 1024;
/** So much stays at most: a smaller space may have been asked for. */
const LISTS = 500;
const LIST_LENGTH = 1000;
/** Node has these compiled, for the flags that it was built with: once one is set, it compiles them from their sources. */
const BUILT_IN = [
  'child_process',
  'crypto',
  'dgram',
  'dns/promises',
  'fs/promises',
  'net',
  'os',
  'perf_hooks',
  'tty',
  'worker_threads',
  'zlib',
];

/*
 * Imported before all else, while the heap is small. The flags are known to be read each time by V8 11 (Node 20); what later ones make
 * of them is not known here.
 */
if (process.versions.v8.startsWith('11.')) {
  for (const name of BUILT_IN) process.getBuiltinModule(name);
  growNewSpace();
  // Code that was compiled for a class goes with the class's last object, after two collections: that of a client's connection
  // would be compiled again for each client that comes alone.
  setFlagsFromString('--retain-maps-for-n-gc=1000000');
}

/**
 * V8 lets the space of new objects grow to 48 MiB while enough of them stay, as they do while a daemon starts. Later it keeps hardly any
 * of what it makes, and fills the space with garbage; with this much the pauses are as short and come often enough.
 */
function growNewSpace(): void {
  const kept: number[][] = [];
  while (newSpace() < NEW_SPACE && kept.length < LISTS) kept.push(new Array<number>(LIST_LENGTH).fill(0));
  setFlagsFromString('--semi-space-growth-factor=1');
}

function newSpace(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')!.space_size;
}
