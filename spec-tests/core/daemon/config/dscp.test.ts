import { expect } from 'chai';
import { conf, failure, load } from './host.js';

describe('totem.ip_dscp', () => {
  it('is a number in any of the notations of C, or the name of a class', async () => {
    const values = {
      '34': 34,
      '0x22': 34,
      '042': 34,
      '+042': 34,
      '0X2E': 46,
      '-0': 0,
      af41: 34,
      cs6: 48,
      cs0: 0,
      ef: 46,
    };
    for (const [text, value] of Object.entries(values)) {
      const { config, warnings } = await load(conf({ totem: `ip_dscp: ${text}` }));
      expect({ value: config.totem.ipDscp, warnings }, text).to.deep.equal({ value, warnings: [] });
      expect(config.entries).to.deep.include({ path: 'totem.ip_dscp', type: 'u8', value });
    }
  });

  it('is refused otherwise', async () => {
    for (const text of ['64', '0x40', '-1', 'af51', 'cs8', 'fast', 'AF11', '08', '0x']) {
      expect((await failure(conf({ totem: `ip_dscp: ${text}` }))).message, text).to.match(/0 to 63.*af41/);
    }
  });
});
