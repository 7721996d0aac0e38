import { serveSpellingChoice } from '../../../migrations/log-rules/key-spelling.js';
import { ClusterError } from '../../../client/protocol/sessions.js';
import { encodeEach } from '../../../replication/records.js';
import { failureOf } from '../../../replication/sessions/client-end.js';
import { FOOTPRINT, type Footprint } from '../../../replication/sessions/footprint.js';
import type { Part, PartHost, Session } from '../../../replication/sessions/part.js';
import { StateFull, limitRulesOf } from '../budget/budget.js';
import { Entry } from '../engine/map/entry.js';
import type { MapPart } from '../engine/map/part.js';
import { NO_BYTES } from '../protocol/defined.js';
import { Write } from '../protocol/defined.proto.js';
import { KeyedOperations, type Keyed } from '../protocol/idempotency.js';
import { MapOperations } from '../protocol/map.js';
import { Outcome, type Transaction } from '../protocol/map.proto.js';
import { BaseLayer } from '../store/layer.js';
import { itemsOf } from '../store/table.js';
import { failedChange, findResult, once, withoutErrorText } from './results.js';

/** The size of a usual result or error in a snapshot. */
const RESULT_BYTES = 320;
const decoder = new TextDecoder();

/** All results count the same, because the text of an error may differ between the members. */
class Results extends BaseLayer {
  protected override storedSize(_key: string, length: number): number {
    return length === 0 ? 0 : RESULT_BYTES;
  }
}

/** Applies the map's transactions that have an idempotency key, and keeps their results. */
export class KeyedMapPart implements Part<Results> {
  readonly id = 4;
  readonly name = 'idempotency';
  readonly [FOOTPRINT]: Footprint = {
    size: () => this.host.state.storedBytes,
    growth: (operation, request) => (operation === KeyedOperations.transact.id ? this.growth(request) : 0),
  };

  constructor(
    readonly host: PartHost<Results>,
    private readonly map: MapPart,
  ) {
    map.results = host;
    host.serveChange(KeyedOperations.transact, (request, { session }) => this.transact(request, session));
    serveSpellingChoice(host, () => host.state);
  }

  stage(): Results {
    return new Results();
  }

  snapshot(state: Results, _spareBytes?: number, isForDigest = false): Iterable<Uint8Array> {
    return encodeEach(itemsOf(state.entries.snapshot()), ({ key, value }) =>
      Write.encode({ key, value: isForDigest ? withoutErrorText(value) : value }),
    );
  }

  load(stage: Results, record: Uint8Array): void {
    const { key, value } = Write.view(record);
    stage.put(new Entry(key, value, 0));
  }

  expired(key: string): void {
    this.host.state.put(new Entry(key, NO_BYTES, 0));
  }

  dump(): unknown {
    return { results: this.host.state.results };
  }

  private transact({ steps, idempotency }: Keyed<Transaction>, session: Session): Outcome {
    const { host, map } = this;
    const budget = map.budget();
    const keep = (entry: Entry): void => {
      host.state.put(entry);
      host.startTimer(entry.key, idempotency.retentionMs);
    };
    const { error, body } = once({ keys: host.state, budget, used: map.used, keep }, idempotency, () => {
      try {
        const checked = map.check(steps);
        const apply = () => ({ error: '', body: Outcome.encode(map.transact(checked, session)) });
        return { after: checked.after, bodyBytes: 0, apply };
      } catch (thrown) {
        // A repetition has to succeed when there is room again.
        if (thrown instanceof StateFull && !limitRulesOf(budget).keepsRefusals) throw thrown;
        return failedChange(map, failureOf(thrown));
      }
    });
    if (error !== '') throw new ClusterError(error, decoder.decode(body));
    return Outcome.decode(body);
  }

  /** A repetition gets its result also when the disks are nearly full. */
  private growth(request: Uint8Array): number {
    const { idempotency } = KeyedOperations.transact.request.view!(request);
    if (findResult(this.host.state, idempotency) !== undefined) return 0;
    return RESULT_BYTES + this.map[FOOTPRINT].growth(MapOperations.transact.id, request);
  }
}
