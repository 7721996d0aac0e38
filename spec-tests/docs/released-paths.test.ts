import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { sectionOf } from './pages.js';

const DOCS = resolve(import.meta.dirname, '../../docs');
const textOf = (page: string): string => readFileSync(join(DOCS, page), 'utf8');

/** Old daemons, installed units and copied alert rules keep naming these pages after the package has been upgraded. */
const NAMED = [
  'ccs.md',
  'commands.md',
  'concepts/failure-detection.md',
  'failover.md',
  'infiniband.md',
  'internals/recorder.md',
  'notifications.md',
  'operating/access.md',
  'operating/budgets.md',
  'operating/changing-a-cluster.md',
  'operating/cman/ccs.md',
  'operating/encryption.md',
  'operating/files-by-hand.md',
  'operating/installing.md',
  'operating/links.md',
  'operating/lost-quorum.md',
  'operating/migrating.md',
  'operating/monitoring.md',
  'operating/notifications.md',
  'operating/replicated-postgresql.md',
  'operating/rolling-upgrade.md',
  'operating/running.md',
  'operating/satellites.md',
  'operating/several-rings.md',
  'operating/troubleshooting.md',
  'operating/tuning.md',
  'operating/warnings.md',
  'programming/ais-c.md',
  'programming/ais.md',
  'programming/applications.md',
  'programming/cluster-map.md',
  'programming/direct.md',
  'programming/http.md',
  'programming/service-settings.md',
  'reference/api.md',
  'reference/commands.md',
  'reference/errors.md',
  'running.md',
];

describe('the pages that released messages, units, man pages and alerts name', () => {
  const pointers = readdirSync(DOCS, { recursive: true, encoding: 'utf8' }).filter(
    (page) => page.endsWith('.md') && textOf(page).startsWith('# Moved\n'),
  );

  it('exist, with the sections that are named', () => {
    expect(NAMED.filter((page) => !existsSync(join(DOCS, page)))).to.deep.equal([]);
    expect(sectionOf('operating/access.md', 'Operators')).to.include('](');
    expect(sectionOf('operating/troubleshooting.md', 'Recovering from lost quorum')).to.include('](');
  });

  it('are the only ones that leave a pointer when they move', () => {
    expect(NAMED).to.include.members(pointers);
  });

  it('lead to the present page in one step', () => {
    for (const page of pointers) {
      const [, target] = /\]\(([^)#]+)/.exec(textOf(page))!;
      expect(textOf(join(page, '..', target!)), page).not.to.match(/^# Moved\n/);
    }
  });
});
