import type { ClusterElement } from '../../base/cluster-document.js';
import { isDocumentKey } from '../../base/passwords.js';
import type { Steps } from '../../base/turns.js';
import { ValueType, numberValue, sameValue, stringValue, type CmapValue } from '../cmap/protocol.js';
import type { Icmap, KeyMap } from '../cmap/icmap.js';
import type { Documents, LocalAttributes } from './documents.js';
import { splitPath, type ReadValue, type Tree } from './tree.js';

/** The content that programs of Corosync 1 expect in the tree, although cmap does not have it. */
export interface ConfdbDefaults {
  /** By path. A cmap key takes precedence, and a number is a u32. */
  readonly keys: Readonly<Record<string, string | number>>;
  /** An object with the environment variables that select the daemon's configuration. */
  readonly environment?: ClusterElement;
  readonly local?: LocalAttributes;
}

/** Corosync 1 had the members and the ring's statistics here, where monitoring scripts look for them. */
const RING = 'runtime.totem.pg.mrp.srp.';
const STATISTICS = [
  ['stats.pg.', 'runtime.totem.pg.'],
  ['stats.srp.', RING],
  ['stats.ipcs.global.', 'runtime.connections.'],
] as const;

/** Fills the tree from cmap, the statistics and the defaults, and keeps it current. */
export class Sources {
  private defaults = new Map<string, CmapValue>();
  private readonly subscriptions: (() => void)[] = [];

  constructor(
    private readonly tree: Tree,
    private readonly documents: Documents,
    private readonly map: Icmap,
  ) {}

  *start(statistics: KeyMap | undefined, defaults: () => ConfdbDefaults): Steps {
    const { map } = this;
    this.documents.local = defaults().local ?? {};
    this.subscriptions.push(
      map.follow('', ({ key }) => this.refresh(key)),
      map.followSupplied((key) => this.refresh(key)),
    );
    for (const key of [...map.keys()]) yield this.refresh(key);
    for (const [from, to] of STATISTICS) {
      for (let key = statistics?.nextKey(from, undefined); key !== undefined; key = statistics!.nextKey(from, key)) {
        const source = key;
        this.show(key.replace(from, to), () => statistics!.get(source));
      }
    }
    const { keys, environment } = defaults();
    this.setDefaults(keys);
    if (environment !== undefined) this.documents.show(environment[0], environment);
  }

  stop(): void {
    for (const cancel of this.subscriptions.splice(0)) cancel();
  }

  setDefaults(keys: ConfdbDefaults['keys']): void {
    const before = this.defaults;
    this.defaults = new Map(
      Object.entries(keys).map(([path, value]) => [
        path,
        typeof value === 'string' ? stringValue(value) : numberValue(ValueType.U32, value),
      ]),
    );
    for (const path of new Set([...before.keys(), ...this.defaults.keys()])) {
      const [old, value] = [before.get(path), this.defaults.get(path)];
      if (this.map.get(path) === undefined && !(old && value && sameValue(old, value))) this.refresh(path);
    }
  }

  /** Another tracker may have changed the key again before this one is told, so this reads the key and not the notification. */
  private refresh(path: string): void {
    const read: ReadValue = () => this.map.get(path) ?? this.defaults.get(path);
    const current = read() && read;
    this.show(path, current);
    if (path.startsWith('runtime.members.')) this.show(path.replace('runtime.', RING), current);
    if (isDocumentKey(path)) this.documents.load(path);
  }

  private show(path: string, read: ReadValue | undefined): void {
    const { tree } = this;
    const [prefix, key] = splitPath(path);
    if (read !== undefined) return tree.setKey(tree.ensure(prefix), key, read);
    const object = tree.at(prefix);
    if (object !== undefined) tree.deleteKey(object, key);
  }
}
