import { expect } from 'chai';
import * as fc from 'fast-check';
import { integer, oid, Tag } from '../../../../core/cli/notify/snmp/ber.js';
import { parseManager } from '../../../../core/cli/notify/snmp/target.js';
import { trapOf } from '../../../../core/cli/notify/snmp/trap.js';

describe('an SNMP trap', () => {
  const local = { timeMs: 1_798_117_243_900, localId: 1, localName: 'n1' };

  it('is that of corosync-notifyd, byte by byte', () => {
    // Recorded from Debian's corosync-notifyd 3.1.7.
    const theirs =
      '307b0201010400a77402044b8954620201000201003066301006082b0601020101030043046b2d177b3018060a2b060106030101040100060a2b06010401' +
      '82952000023010060a2b06010401829520010104026e31300f060a2b0601040182952001024201013015060a2b060104018295200115040771756f72617465';
    const event = { ...local, kind: 'quorum', state: 'quorate' } as const;
    expect(trapOf(event, '', 0x4b895462)!.toString('hex')).to.equal(theirs);
  });

  it('has none for connections', () => {
    expect(trapOf({ ...local, kind: 'connection', state: 'connected', program: 'x' }, '', 1)).to.equal(undefined);
  });

  it('has whole numbers in as few bytes as BER allows', async () => {
    const property = fc.property(fc.integer({ min: -(2 ** 31), max: 2 ** 32 - 1 }), (number) => {
      const bytes = integer(number);
      expect(bytes[0]).to.equal(Tag.INTEGER);
      expect(bytes[1]).to.equal(bytes.length - 2);
      expect(bytes.readIntBE(2, bytes.length - 2)).to.equal(number);
      // The first nine bits are not all the same.
      if (bytes.length > 3) expect([0, 0x1ff]).to.not.include((bytes[2]! << 1) | (bytes[3]! >> 7));
    });
    await fc.assert(property);
    expect(oid('1.3.6.1.4.1.35488').toString('hex')).to.equal('06082b06010401829520');
  });

  it('goes to a host as net-snmp names it', () => {
    expect(parseManager('trap.example')).to.deep.equal({ host: 'trap.example', port: 162 });
    expect(parseManager('udp:10.0.0.1:1162')).to.deep.equal({ host: '10.0.0.1', port: 1162 });
    expect(parseManager('udp6:[fd00::1]:1162')).to.deep.equal({ host: 'fd00::1', port: 1162, family: 6 });
    expect(parseManager('fd00::1')).to.deep.equal({ host: 'fd00::1', port: 162, family: 6 });
    for (const text of ['', 'a b', 'tcp:host', 'host:0', 'host:99999', 'a:b:c']) {
      expect(() => parseManager(text), text).to.throw(/is not a valid SNMP manager/);
    }
  });
});
