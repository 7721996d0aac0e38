import { expect } from 'chai';
import { viewOf } from '../../../core/base/bytes.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { connect } from '../../../core/features/coordination/client/index.js';
import { MulticastOrder, OrderedRequests } from '../../../core/host/clients/multicast-order.js';
import { requestMessage } from '../../../core/client/protocol/client-message.js';
import { Requests } from '../../../core/client/protocol/sessions.js';
import { scenario } from '../features/coordination/scenario.js';

type Name = keyof typeof Requests;

describe("a session's requests behind the multicasts of its process", () => {
  const PID = 1;
  const multicaster = {
    accepted: 0,
    handled: 0,
    mark: (): number | undefined => (multicaster.handled < multicaster.accepted ? multicaster.accepted : undefined),
    hasPassed: (mark: number): boolean => multicaster.handled >= mark,
  };
  let order: MulticastOrder;
  let requests: OrderedRequests;
  let seen: string[];
  let heldName: Name | undefined;

  beforeEach(() => {
    [order, seen, heldName] = [new MulticastOrder(), [], undefined];
    order.add(PID, Object.assign(multicaster, { accepted: 1, handled: 0 }));
    const request = (_bytes: Uint8Array, data: DataView): boolean => {
      const [name] = Object.entries(Requests).find(([, { id }]) => id === data.getUint32(0, true))!;
      return name !== heldName && seen.push(name) > 0;
    };
    const sends = (id: number): boolean => id === Requests.changes.id || id === Requests.fragment.id;
    const port = { service: { name: 'map' }, pid: PID, hasSessions: true, sends, request, close: () => undefined };
    requests = new OrderedRequests(order, port, () => requests.submit());
  });

  function send(name: Name, length = 0): boolean {
    const bytes = requestMessage(Requests[name].id, new Uint8Array(length));
    return requests.request(bytes, viewOf(bytes), 0, bytes.length);
  }

  function handleMulticasts(): void {
    multicaster.handled = multicaster.accepted;
    order.advanced(PID);
  }

  it('keep their order, except that queries pass', () => {
    for (const name of ['read', 'changes', 'read', 'query', 'cancel', 'received'] as const) send(name);
    expect(seen.splice(0)).to.deep.equal(['read', 'query', 'received']);
    handleMulticasts();
    expect(seen).to.deep.equal(['changes', 'read', 'cancel']);
  });

  it('let no query come between the fragments of a call', () => {
    heldName = 'fragment';
    send('fragment');
    handleMulticasts();
    multicaster.accepted++;
    send('broadcast');
    send('query');
    heldName = undefined;
    requests.resume();
    requests.submit();
    expect(seen).to.deep.equal(['fragment', 'broadcast', 'query']);
  });

  it('stay in their connection when 8 MiB wait', () => {
    expect(Array.from({ length: 9 }, () => send('changes', 1024 * 1024)).indexOf(false)).to.equal(8);
    handleMulticasts();
    expect([send('changes'), seen.length]).to.deep.equal([true, 9]);
  });
});

describe('a change after a multicast', () => {
  scenario('is applied after its delivery, also on a full ring', async ({ cluster, two }) => {
    const program = cluster.program(1);
    const [writer, sender, reader] = [
      await connect(program),
      await openCpg(program),
      await openCpg(cluster.program(2)),
    ];
    await writer.map.set('sent', 0);
    for (const client of [reader, sender]) await client.join('orders');
    let delivered = 0;
    reader.listen(({ kind }) => (delivered += Number(kind === 'message')));
    const deliveredAtChange = (async () => {
      for await (const { value } of two.map.watch('sent')) if (value === 1) break;
      return delivered;
    })();
    for (let i = 0; i < 60; i++) await sender.multicast(new Uint8Array(100_000));
    await writer.map.set('sent', 1);
    expect(await deliveredAtChange).to.equal(60);
  });
});
