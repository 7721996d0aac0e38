import { attempt } from '../../base/errors.js';
import type { Store } from '../../base/store.js';

/** @internal A node's stored knowledge of a plugin's code. A plugin from files has none before its first switch. */
export interface CodeRecord {
  /**
   * The revision of the last deployment that the node has loaded. A starting daemon loads its `service` sections before it knows the
   * deployments, and their older code must not serve meanwhile. 0 if the record is unreadable, which may hide any deployment.
   */
  readonly deployed?: number | undefined;
  /** The code that has served last. Only that is certain to replay the log to the results that the clients have got. */
  readonly served?: { readonly id: string; readonly revision: number };
  /** The id of the code from which a switch has led to `served`. */
  readonly left?: string | undefined;
}

/** @internal Keeps a `CodeRecord` for each service in the node's store. */
export class CodeRecords {
  constructor(private readonly store: Store) {}

  of(service: string): CodeRecord {
    const read = (): CodeRecord | null => {
      const stored = this.store.load(keyOf(service));
      return stored === undefined ? {} : (JSON.parse(new TextDecoder().decode(stored)) as CodeRecord | null);
    };
    return attempt(read) ?? { deployed: 0 };
  }

  set(service: string, record: CodeRecord): void {
    const text = JSON.stringify(record);
    if (text !== JSON.stringify(this.of(service))) this.store.save(keyOf(service), new TextEncoder().encode(text));
  }

  update(service: string, change: CodeRecord): void {
    this.set(service, { ...this.of(service), ...change });
  }
}

function keyOf(service: string): string {
  return `plugin-code.${service}`;
}
