import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { MessageView } from '../../../base/message-view.js';
import {
  EVENT_KINDS,
  ListPart,
  MAX_PATH_LENGTH,
  PAGE_NAMES,
  PathRequest,
  decodedName,
  encodedName,
  readFields,
  writeFields,
  type Fields,
} from '../protocol.js';
import { cmapHints } from '../../cmap/client/hints.js';
import { fromWire, toWire, type CmapEntry, type CmapInput, type CmapTypeName } from '../../cmap/client/values.js';
import { ServiceClient } from '../../../client/service-client.js';
import type { ObjectStore, StoreEvent } from './store.js';

type TrackerEvent = StoreEvent & { readonly tracker: bigint };

/** These are repeated while the node is busy. The others are refused until it has the cluster's keys, which may be never. */
const KEY_WRITES: readonly number[] = [PathRequest.CREATE, PathRequest.REPLACE, PathRequest.DELETE, PathRequest.ADJUST];

/** The objects of the daemon's confdb service. */
export class ServiceStore extends ServiceClient<TrackerEvent> implements ObjectStore {
  protected readonly hints = new Map<number, string>([
    ...cmapHints,
    [CsErrorCode.ERR_NOT_EXIST, ': there is no such key or object.'],
    [CsErrorCode.ERR_EXIST, ': the key exists, so replace it.'],
    [CsErrorCode.ERR_ACCESS, ': it is read-only, or this user lacks the right.'],
  ]);
  private readonly trackers = new Map<bigint, (event: StoreEvent) => void>();
  private lastTracker = 0n;

  async exists(name: string): Promise<boolean> {
    return (await this.call(PathRequest.EXISTS, 'find', { name })).number > 0;
  }

  children(prefix: string, name = ''): AsyncIterable<string> {
    return this.list(PathRequest.CHILDREN, { name: prefix, value: new TextEncoder().encode(name) });
  }

  async *entries(name: string): AsyncIterable<readonly [string, CmapEntry]> {
    for await (const key of this.list(PathRequest.KEYS, { name })) {
      const entry = await this.get(name, key);
      if (entry) yield [decodedName(key), entry];
    }
  }

  async destroy(name: string): Promise<void> {
    await this.call(PathRequest.DESTROY, 'destroy', { name });
  }

  async get(name: string, key: string): Promise<CmapEntry | undefined> {
    const { number, value } = await this.call(PathRequest.GET, 'get', { name, key });
    return fromWire(number, value);
  }

  async create<T extends CmapTypeName>(name: string, key: string, type: T, input: CmapInput[T]): Promise<void> {
    const { type: number, bytes: value } = toWire(type, input);
    await this.call(PathRequest.CREATE, 'create', { name, key, number, value });
  }

  async replace<T extends CmapTypeName>(name: string, key: string, type: T, input: CmapInput[T]): Promise<void> {
    const { type: number, bytes: value } = toWire(type, input);
    await this.call(PathRequest.REPLACE, 'replace', { name, key, number, value });
  }

  async delete(name: string, key: string): Promise<void> {
    await this.call(PathRequest.DELETE, 'delete', { name, key });
  }

  async adjust(name: string, key: string, step: number): Promise<number | bigint> {
    const { number, value } = await this.call(PathRequest.ADJUST, 'adjust', { name, key, number: step });
    return fromWire(number, value)!.value as number | bigint;
  }

  async track(name: string, isRecursive: boolean, listener: (event: StoreEvent) => void): Promise<() => Promise<void>> {
    const object = ++this.lastTracker;
    this.trackers.set(object, listener);
    try {
      await this.call(PathRequest.TRACK, 'track', { object, name, number: Number(isRecursive) });
    } catch (thrown) {
      this.trackers.delete(object);
      throw thrown;
    }
    return async () => {
      if (this.trackers.delete(object) && !this.failure)
        await this.call(PathRequest.UNTRACK, 'stop tracking', { object, name });
    };
  }

  protected read(message: MessageView): TrackerEvent | undefined {
    const kind = EVENT_KINDS[message.i32(0)];
    const { object, name, key, number, value } = readFields(message);
    return kind && { kind, tracker: object, prefix: name, key: decodedName(key), value: fromWire(number, value) };
  }

  protected override emit(event: TrackerEvent): void {
    this.trackers.get(event.tracker)?.(event);
  }

  private async *list(id: number, fields: Partial<Fields>): AsyncIterable<string> {
    const part = async (number: number, key = ''): Promise<string[]> =>
      (await this.call(id, 'list', { ...fields, number, key })).name.split('.').slice(0, -1);
    const ofDocument = new Set(await part(ListPart.DOCUMENT));
    yield* ofDocument;
    for (let page = await part(ListPart.FIRST_PAGE); ; page = await part(ListPart.NEXT_PAGE, page.at(-1))) {
      yield* page.filter((segment) => !ofDocument.has(segment));
      if (page.length < PAGE_NAMES) return;
    }
  }

  private async call(id: number, verb: string, fields: Partial<Fields>): Promise<Fields> {
    const { name = '', key = '' } = fields;
    const path = key === '' ? name.slice(0, -1) || 'the root' : name + key;
    if (path.length > 2 * MAX_PATH_LENGTH)
      throw new CsError('ERR_NAME_TOO_LONG', `the path has ${path.length} characters.`);
    const [request, what] = [writeFields(id, { ...fields, name: encodedName(name) }), `${verb} ${path}`];
    return readFields(
      KEY_WRITES.includes(id) ? await this.ask(request, what) : this.check(await this.tell(request), what),
    );
  }
}
