import { DURABLE, role } from 'chorale/sdk/internal';
import { DurableEngine, definePlugin, engineModule, type Availability, type PluginContext } from 'chorale/sdk/engine';
import { Nothing, SERVICE_IDS, SaError, jsonCodec, ordered } from 'chorale/sdk/library';
import { StoredText } from '../messages.proto.js';
import { hasQuotes, isSameStamp, type DefinitionRecord, type Stamp } from './definition.js';

export const STORE = { id: SERVICE_IDS.amf_store, name: 'amf_store' } as const;

interface Save {
  /** The record that this one replaces. */
  readonly base?: Stamp | undefined;
  readonly record: DefinitionRecord;
}

interface State {
  record?: DefinitionRecord;
  /** The text of `record`, then the last one that was offered. One that a ring without a key has stored is empty. */
  texts: StoredText[];
}

/** The text has an entry of its own: it may fill a message, and most changes keep it. */
const Operations = {
  offer: ordered(0, StoredText, Nothing),
  save: ordered(1, jsonCodec<Save>(), Nothing),
} as const;

const recordCodec = jsonCodec<Pick<State, 'record'>>();
const [RECORD, TEXT] = [0, 1];

/** The durable copy of AMF's configuration and administrative states. Only the AMF engines use it. */
export class AmfStore extends DurableEngine<State> {
  /** It runs inside this service, so it should only start a timer. */
  onChange: () => void = () => undefined;

  constructor(context: PluginContext) {
    super(context, STORE, { texts: [] });
    this[DURABLE]!.confidential.contents = {
      isEntry: (operation, body) =>
        operation === Operations.offer.id
          ? StoredText.decode(body).text !== ''
          : operation === Operations.save.id && hasQuotes(Operations.save.request.decode(body).record),
      isState: ({ record, texts }) =>
        texts.some(({ text }) => text !== '') || (record !== undefined && hasQuotes(record)),
    };
    this.serve(Operations.offer, (offered) => {
      this.state.texts = [...this.textsOf(this.record), offered];
      return {};
    });
    this.serve(Operations.save, ({ base, record }) => {
      const texts = this.textsOf(record);
      if (!isSameStamp(base, this.record?.stamp) || (record.digest !== '' && texts.length === 0)) return {};
      Object.assign(this.state, { record, texts });
      this.onChange();
      return {};
    });
  }

  /** Out of date unless the service is serving. */
  get record(): DefinitionRecord | undefined {
    return this.state.record;
  }

  get text(): StoredText | undefined {
    return this.textsOf(this.record)[0];
  }

  get condition(): Availability {
    if (this.availability.isLoading) return { state: 'recovering', text: 'this node is reading its state from disk' };
    if (this.canCommit || this.availability.state !== 'serving') return this.availability;
    return { state: 'unavailable', reason: 'disks', text: 'the disks of too many nodes are full or failing' };
  }

  /** An absent node may have later changes. */
  get isLeftBehind(): boolean {
    return this.availability.awaitsChanges === true;
  }

  /** Replaces the record that this node has now. Nothing happens if another one is committed first. */
  save(record: DefinitionRecord, text: string): void {
    const { digest } = record;
    if (digest !== '' && digest !== this.record?.digest) this.command(Operations.offer, { digest, text });
    this.command(Operations.save, { base: this.record?.stamp, record });
  }

  protected override allow(): void {
    throw new SaError('ERR_ACCESS', 'only the service amf may use this one');
  }

  protected override availabilityChanged(): void {
    this.onChange();
  }

  protected override stateReplaced(): void {
    this.onChange();
  }

  protected stage(): State {
    return { texts: [] };
  }

  protected *snapshot({ record, texts }: State): Iterable<Uint8Array> {
    if (record !== undefined) yield tagged(RECORD, recordCodec.encode({ record }));
    for (const text of texts) yield tagged(TEXT, StoredText.encode(text));
  }

  protected load(stage: State, bytes: Uint8Array): void {
    if (bytes[0] === RECORD) Object.assign(stage, recordCodec.decode(bytes.subarray(1)));
    else stage.texts.push(StoredText.decode(bytes.subarray(1)));
  }

  protected ownersGone(): void {
    // It has no clients.
  }

  private textsOf(record: DefinitionRecord | undefined): StoredText[] {
    return this.state.texts.filter(({ digest }) => digest === record?.digest).slice(0, 1);
  }
}

function tagged(tag: number, body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + body.length);
  bytes[0] = tag;
  bytes.set(body, 1);
  return bytes;
}

export const AMF_STORE = role<AmfStore>('AmfStore');

export const storePlugin = definePlugin({
  name: 'amf_store',
  version: '1.0.0',
  sdk: 1,
  service: STORE,
  module: engineModule({ provides: [AMF_STORE], create: (context) => new AmfStore(context) }),
});
