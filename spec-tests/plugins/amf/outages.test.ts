import { expect } from 'chai';
import { unavailabilityOf } from '../../../plugins/amf/outages.js';

type Unit = Parameters<typeof unavailabilityOf>[0][number];

const unitOn = (host: string): Unit => ({ node: { isUp: false, configuration: { host } } }) as Unit;

describe('AMF: the cause of an outage', () => {
  it('names a node with two units once', () => {
    expect(unavailabilityOf(['n1', 'n1'].map(unitOn))).to.equal('n1 is down or drained');
    expect(unavailabilityOf(['n1', 'n2', 'n1'].map(unitOn))).to.equal('each of n1, n2 is down or drained');
  });
});
