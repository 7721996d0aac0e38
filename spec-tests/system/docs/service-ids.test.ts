import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { SERVICE_IDS, USER_SERVICE_IDS_TEXT } from '../../../core/base/service-table.js';

const PAGE = readFileSync(new URL('../../../docs/reference/service-ids.md', import.meta.url), 'utf8');

describe('docs/reference/service-ids.md', () => {
  it('lists every id as assigned to its service, or as reserved', () => {
    const reserved = [...PAGE.matchAll(/^\| (\d+)(?: to (\d+))? \| reserved/gm)];
    for (const [name, id] of Object.entries(SERVICE_IDS)) {
      // These released names mark a range, whose ids have been assigned since.
      if (name === 'durableFirst' || name === 'durableLast') continue;
      if (reserved.some(([, first, last = first]) => Number(first) <= id && id <= Number(last))) continue;
      expect(PAGE).to.include(`| ${id} | ${name === 'wideGroups' ? 'wide' : name} |`);
    }
    expect(PAGE).to.include(`| ${USER_SERVICE_IDS_TEXT} | free for plugins |`);
  });
});
