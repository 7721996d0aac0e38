import { expect } from 'chai';
import { concat } from '../../core/base/bytes.js';
import { MessageView } from '../../core/base/message-view.js';
import { toMapUpdate } from '../../core/cluster-map/engine/client-changes.js';
import { Exchange, HELLO } from '../../core/cluster-map/engine/exchange.js';
import { SharedMap } from '../../core/cluster-map/engine/shared-map.js';
import type { ServiceRing } from '../../core/host/service-engine.js';
import { stringValue } from '../../core/protocol/cmap.js';
import { REQUEST_HEADER } from '../../core/protocol/packet.js';

describe('the transfer of the cluster map', () => {
  it('repeats a last chunk for which the send queue had no room', () => {
    const queue: [fn: number, message: MessageView, sender: number][] = [];
    let hasRoom = true;
    const [full, empty] = [new SharedMap(), new SharedMap()];
    full.apply(toMapUpdate({ kind: 'set', key: 'cluster.a', ...stringValue('b') }), 1);
    const [sender, receiver] = [full, empty].map((map, at) => {
      const multicast = (fn: number, parts: readonly Uint8Array[]): boolean => {
        if (hasRoom) queue.push([fn, MessageView.over(concat([new Uint8Array(REQUEST_HEADER), ...parts])), at + 1]);
        return hasRoom;
      };
      const exchange = new Exchange({ nodeId: at + 1, multicast } as ServiceRing);
      exchange.begin({ representative: 1, seq: 8 }, map, true, undefined);
      return exchange;
    });
    const deliver = (): void => {
      for (const [fn, message, from] of queue.splice(0)) {
        for (const exchange of [sender, receiver]) exchange[fn === HELLO ? 'offered' : 'received'](message, from);
      }
    };
    deliver();
    hasRoom = false;
    expect(sender.send(full)).to.equal(false);
    hasRoom = true;
    expect(sender.send(full)).to.equal(true);
    deliver();
    expect(receiver.end(empty).taken).to.have.deep.property('size', full.size);
  });
});
