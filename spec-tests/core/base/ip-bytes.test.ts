import { expect } from 'chai';
import { ipBytes } from '../../../core/base/ip-bytes.js';

describe('the bytes of an IP address', () => {
  const hexOf = (text: string): string | undefined => ipBytes(text) && Buffer.from(ipBytes(text)!).toString('hex');

  it('are in network byte order, without the scope', () => {
    expect(hexOf('10.0.0.255')).to.equal('0a0000ff');
    expect(hexOf('fe80::A%bond-0.100')).to.equal('fe80000000000000000000000000000a');
    expect(hexOf('::ffff:10.0.0.1')).to.equal('00000000000000000000ffff0a000001');
  });

  it('are undefined for names, and for forms that programs read differently', () => {
    for (const text of ['', 'n1', '10', '10.1', '010.0.0.1', '0x7f.0.0.1', '10.0.0.256', '1::2::3', '1:2:3', '::1/128'])
      expect(ipBytes(text), text).to.equal(undefined);
  });
});
