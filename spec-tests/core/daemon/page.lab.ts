import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import type { HttpConfig } from '../../../core/daemon/config/model.js';
import { chromiumPath, startBrowser } from '../../support/browser.js';
import { LISTS, amfTree, clusterPicture } from './cluster-snapshots.js';
import { serve, type Served } from './http-server.js';

const TOKEN = 'correct-horse-battery-staple';
const EVIL = '<img src=x onerror="window.harmed=1"><script>window.harmed=1</script>';

describe('daemon: the page (needs chromium)', () => {
  const directory = mkdtempSync(join(tmpdir(), 'chorale-page-'));
  const tokenFile = join(directory, 'token');
  let browser: Browser;
  let page: Page;
  let served: Served;
  /** What the browser complained of: a refused script, a broken one. */
  const complaints: string[] = [];

  before(async function () {
    const executable = chromiumPath();
    if (executable === undefined && process.env['CI'] === undefined) this.skip();
    writeFileSync(tokenFile, TOKEN);
    browser = await startBrowser(executable ?? 'chromium');
    page = await browser.newPage();
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
      // An answer that refuses something is told as an error, too.
      const isAnswer = message.text().startsWith('Failed to load resource');
      if (message.type() === 'error' && !isAnswer) complaints.push(message.text());
    });
  });

  afterEach(() => {
    served.front.close();
    expect(complaints).to.deep.equal([]);
  });

  after(async () => {
    rmSync(directory, { recursive: true });
    await browser?.close();
  });

  async function open(config: Partial<HttpConfig> = {}): Promise<void> {
    served = await serve(config);
    complaints.length = 0;
    await page.goto(`http://127.0.0.1:${served.port}/`);
  }

  it('draws a map of several rings', async () => {
    await open();
    const ring = (name: string, state: string, first: number, count: number) => {
      const nodes = Array.from({ length: count }, (_, at) => first + at);
      const roundTrip = state === 'connected' && { roundTripMs: first / 10 };
      return {
        name,
        state,
        nodes,
        gateways: nodes.slice(0, 2),
        quorate: count > 0,
        processes: count,
        votes: 1,
        slow: false,
        ...roundTrip,
      };
    };
    const rings = {
      ring: 'berlin',
      nodeId: 1,
      role: 'active',
      state: 'connected',
      activeGateway: 1,
      wide: ['news*'],
      sent: 5,
      delivered: 9,
      rings: [
        ring('berlin', 'local', 1, 4),
        ring('lisbon', 'connected', 401, 30),
        ring('paris', 'connected', 201, 3),
        ring('rome', 'unreachable', 0, 0),
      ],
      majority: { hasMajority: true, votes: 3, needed: 3, total: 4 },
      backbone: {
        members: [1, 2, 201, 202, 401, 402],
        rotationMs: 52,
        tokenTimeoutMs: 3000,
        retransmitted: 0,
        tokensLost: 0,
      },
      backlog: { nodeBytes: 0, outgoingBytes: 1200, incomingBytes: 0 },
      refused: [],
      warnings: [],
    };
    served.daemon.picture = clusterPicture({ rings });
    await page.getByRole('img', { name: /Map of the rings: berlin local, .* rome unreachable/ }).waitFor();
    expect(await page.locator('.map .gateway').count()).to.equal(6);
    expect(await page.locator('#rings').innerText()).to.contain('3 of 4 votes, 3 needed');
  });

  it('shows the cluster: nodes, quorum, links, history, services, groups, locks, checkpoints, applications', async () => {
    await open();
    await page.getByRole('heading', { level: 1, name: 'home' }).waitFor();
    const rowOf = (name: string): Promise<string> => page.locator('#nodes').getByRole('row', { name }).innerText();
    expect(await rowOf('berlin-3')).to.match(/offline\s+for 8 min: its host has been silent for 350 ms/);
    expect(await rowOf('berlin-4')).to.contain('Corosync');
    expect(await rowOf('berlin-1')).to.contain('0.4.0');
    const text = await page.locator('main').innerText();
    for (const part of [
      '3 of 4 votes, 3 needed',
      'reaches 1 of 2',
      'Waiting for Chorale 0.3 on berlin-4: leases',
      'coordination: revision 7',
      'berlin-4 left: it left gracefully',
      'services resumed after 480 ms',
      'link 1 to berlin-4 is down',
      'orders',
      'printer',
      'tickets',
      'fully assigned',
    ]) {
      expect(text).to.contain(part);
    }
    expect(text, 'who is dying').to.not.contain('link 1 to berlin-3');
    expect(await page.getByRole('button').count(), 'nobody may change anything').to.equal(0);
  });

  it("keeps users' text as text", async () => {
    await open();
    const picture = clusterPicture({ clusterName: EVIL, groups: [{ name: EVIL, processes: 1, nodes: [1] }] });
    served.daemon.picture = { ...picture, conditions: [{ code: EVIL, severity: 'info', text: EVIL }] };
    const holder = { processes: [{ nodeId: 1, program: EVIL, note: EVIL }], count: 1 };
    served.daemon.lists = [{ ...LISTS[0]!, title: EVIL, rows: [[EVIL, holder, EVIL]] }];
    await page.getByRole('heading', { level: 3, name: EVIL }).waitFor();
    await page.getByRole('heading', { level: 1, name: EVIL }).waitFor();
    expect(await page.locator('img, main script').count()).to.equal(0);
    expect(await page.evaluate('window.harmed')).to.equal(undefined);
    served.daemon.picture = clusterPicture({ clusterName: 'Größe\u202e' });
    await page.getByRole('heading', { level: 1, name: 'Größe\\xe2\\x80\\xae' }).waitFor();
  });

  it('has warnings and applications first, and the services last and folded', async () => {
    await open();
    await page.getByRole('heading', { name: 'Applications' }).waitFor();
    const text = await page.locator('main').innerText();
    const order = ['not on this ring', 'Applications', 'Locks', 'Nodes', 'Traffic', 'History', 'Services'];
    expect(order.toSorted((a, b) => text.indexOf(a) - text.indexOf(b))).to.deep.equal(order);
    expect(text).to.match(/warning not on this ring.* node-absent/);
    expect(text).to.match(/Services \d+ running$/);
    expect(text).to.contain('standby').and.contain('starts when active');
    expect(await page.locator('#plugins .warning').count(), 'a healthy standby is no warning').to.equal(0);
    expect(await page.getByRole('row', { name: 'printer' }).innerText()).to.contain('berlin-1 spooler pid 4242');
    await page.getByRole('img', { name: 'Messages per second, at most 4500' }).waitFor();
    await page.getByRole('img', { name: 'Token rotation, at most 2.30 ms' }).waitFor();
  });

  it('shows nothing as running on a node that is lost and has yet to be fenced', async () => {
    await open();
    served.daemon.picture = { ...clusterPicture(), ...{ amf: amfTree(true) } };
    await page.getByText('lost, not fenced yet').waitFor();
    expect(await page.locator('#plugins .good').allInnerTexts()).to.deep.equal(['standby', 'up']);
    expect(await page.locator('#plugins').innerText()).to.contain(
      'may still run on berlin-1 it waits until berlin-1 is fenced',
    );
  });

  it('has one row for each application, with its state, nodes, time and reason', async () => {
    await open();
    const tree = amfTree() as { applications: object[] };
    const sinceMs = Date.UTC(2020, 5, 15);
    const applications = Object.entries({
      shop: { state: 'running', nodes: ['n1', 'n2'], sinceMs, reason: 'it was added' },
      report: { state: 'degraded', nodes: ['n2'], sinceMs, reason: 'it keeps failing' },
      db: { state: 'down', nodes: [], reason: EVIL },
    }).map(([name, summary]) => ({ ...tree.applications[0], name: `safApp=${name}`, summary }));
    served.daemon.picture = { ...clusterPicture(), ...{ amf: { ...tree, applications } } };
    await page.getByText('it keeps failing').waitFor();
    const section = page.locator('[data-service=amf]');
    const cells = await section.locator('tbody tr > *').allTextContents();
    expect(cells.map((text) => text.replace(/.*2020.*/, 'time'))).to.deep.equal([
      ...['shop', 'running', 'n1, n2', 'time', 'it was added'],
      ...['report', 'degraded', 'n2', 'time', 'it keeps failing'],
      ...['db', 'down', '', '', EVIL],
    ]);
    expect(await section.locator('.good:visible').allInnerTexts()).to.deep.equal(['running']);
    await section.getByText('Units, components and nodes').click();
    await section.locator('.tree').waitFor();
  });

  it('shows a service of the resource manager that keeps failing as degraded', async () => {
    served = await serve();
    const script = new URL('../../../plugins/rgmanager/page.js', import.meta.url).href;
    served.daemon.plugins.push({ service: 'rgmanager', page: script, hasOperations: false });
    const services = ['web', 'web2', 'db', 'mail'].map((name) => ({ name: `service:${name}`, state: 'started' }));
    const degraded = Object.fromEntries(services.slice(1).map(({ name }, at) => [name, `has failed once on n${at}`]));
    const rgmanager = { nodes: [], history: [], services, degraded };
    served.daemon.picture = { ...clusterPicture(), sections: ['rgmanager'], ...{ rgmanager } };
    await page.goto(`http://127.0.0.1:${served.port}/`);
    await page.getByText('has failed once on n1').waitFor();
    expect((await page.locator('#plugins .state').allInnerTexts()).join()).to.equal(
      'started,degraded,degraded,degraded',
    );
  });

  it('searches the lists, and keeps a list folded while others come and go', async () => {
    await open();
    await page.locator('summary', { hasText: 'Checkpoints' }).click();
    await page.getByRole('searchbox').fill('ticket');
    await page.getByText('printer').waitFor({ state: 'detached' });
    expect(await page.locator('#lists').innerText()).to.equal('Checkpoints 1');
    await page.getByRole('searchbox').fill('er');
    await page.getByText('scanner').waitFor();
    await page.getByRole('searchbox').fill('a&b');
    await page.getByText('No name matches.').waitFor();
    expect(served.daemon.asked).to.deep.include(['lists', 'a&b']);
  });

  it('is live, and leaves alone what the reader does', async () => {
    await open();
    const services = page.locator('summary', { hasText: 'Services' });
    await services.focus();
    await page.keyboard.press('Enter');
    served.daemon.picture = clusterPicture({ clusterName: 'another' });
    await page.getByRole('heading', { level: 1, name: 'another' }).waitFor();
    expect(await page.locator('summary:focus').innerText()).to.contain('Services');
    expect(await page.locator('details[open]', { has: services }).count(), 'opened by the reader').to.equal(1);
  });

  it('says that the node does not answer, and goes on when it does', async () => {
    await open();
    await page.getByText('seen from berlin-2').waitFor();
    served.daemon.failure = 'the loop stalls';
    await page.getByText(/^no response since .*; retrying$/).waitFor();
    served.daemon.failure = undefined;
    await page.getByText('seen from berlin-2').waitFor();
  });

  it("draws each plugin's section, whatever the scripts of the others do", async () => {
    const scripts = {
      broken: 'export default (',
      throwing: 'export default () => { throw new Error("no state") }',
      plain: 'export default (text, { el }) => el("p", {}, text)',
    };
    served = await serve();
    for (const [service, script] of Object.entries(scripts)) {
      writeFileSync(join(directory, service), script);
      served.daemon.plugins.push({ service, page: pathToFileURL(join(directory, service)).href, hasOperations: false });
    }
    served.daemon.picture = { ...clusterPicture(), sections: [...Object.keys(scripts), 'amf'], ...{ plain: EVIL } };
    await page.goto(`http://127.0.0.1:${served.port}/`);
    await page.getByText('The section of broken cannot be shown: SyntaxError').waitFor();
    await page.getByText('The section of throwing cannot be shown: Error: no state').waitFor();
    await page.getByRole('heading', { name: 'Applications' }).waitFor();
    expect(await page.getByRole('region', { name: 'plain' }).innerText()).to.equal(EVIL);
  });

  it('fits a phone, in the dark too', async () => {
    await page.setViewportSize({ width: 320, height: 640 });
    await page.emulateMedia({ colorScheme: 'dark' });
    await open();
    const long = `${'ünïcödé_日本語_'.repeat(3)}${'x'.repeat(150)}`;
    const [locks] = LISTS;
    served.daemon.lists = [{ ...locks!, rows: [[long, ...locks!.rows[0]!.slice(1)]] }];
    served.daemon.picture = {
      ...clusterPicture({ clusterName: long }),
      conditions: [{ code: 'long', severity: 'critical', text: long }],
    };
    await page.getByRole('row', { name: long }).waitFor();
    await page.getByRole('heading', { level: 1, name: long }).waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).to.equal(320);
    const lastColumn = await page.getByRole('columnheader', { name: 'Waiting' }).boundingBox();
    expect(lastColumn!.x + lastColumn!.width, 'a long name pushes no column out of sight').to.be.below(320);
    expect(await page.evaluate('getComputedStyle(document.body).backgroundColor')).to.equal('rgb(18, 21, 27)');
  });

  it("folds a fault's consequences, and shows a phone the applications first, with their reasons and events", async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await open();
    const tree = amfTree() as { applications: object[] };
    const summary = { state: 'down', nodes: [], sinceMs: 1e12, reason: 'it waits until berlin-3 is fenced' };
    const amf = {
      ...tree,
      applications: [{ ...tree.applications[0], summary }],
      history: [{ timeMs: 1e12, text: 'shop stops' }],
    };
    const view = { service: 'amf', fields: [], warnings: [], commands: [], workloads: { shown: [], omitted: 0 } };
    served.daemon.picture = {
      ...clusterPicture({ plugins: [view] }),
      conditions: ['the cause', 'node 3 left'].map((text) => ({ code: 'a', severity: 'info', text })),
      faults: [[0, 1]],
      sections: ['other', 'amf'],
      ...{ amf },
    };
    await page.getByRole('list', { name: 'Application events' }).getByText('shop stops').waitFor();
    expect(await page.locator('#plugins > *').first().getAttribute('data-service')).to.equal('amf');
    const reason = (await page.getByText(summary.reason).boundingBox())!;
    expect(reason.x + reason.width).to.be.below(360);
    expect(await page.locator('#warnings').innerText()).not.to.contain('left');
    await page.getByText('1 consequence').click();
    await page.getByText('berlin-3 left a').waitFor();
  });

  it('lets who has the token in, and change things, by keyboard alone', async () => {
    const readerFile = join(directory, 'reader');
    writeFileSync(readerFile, `${TOKEN}-reader`);
    await open({ tokenFile: readerFile, adminTokenFile: tokenFile });
    const field = page.getByLabel(/^Token/);
    await field.waitFor();
    await page.keyboard.type('wrong');
    await page.keyboard.press('Enter');
    await page.getByText('The token is not valid').waitFor();
    await field.fill('');
    await page.keyboard.type(TOKEN);
    await page.keyboard.press('Enter');
    const change = page.locator('summary[aria-label="change a"]');
    await change.focus();
    await page.keyboard.press('Enter');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Tab');
    const questions: string[] = [];
    page.on('dialog', (dialog) => {
      questions.push(dialog.message());
      void dialog.accept();
    });
    await page.keyboard.press('Enter');
    await page.getByText(/has begun$/).waitFor();
    const name = 'safSu=a,safSg=web,safApp=shop';
    expect(questions).to.deep.equal([`lock ${name}?`]);
    const asked = served.daemon.asked.filter(([what]) => what === 'operate');
    expect(asked).to.deep.equal([
      ['operate', { service: 'amf', request: { operation: 'LOCK', name }, from: '127.0.0.1' }],
    ]);
    expect(await page.locator('[data-operation=LOCK][data-name^="safAmfNode="]').count(), 'nodes').to.be.above(0);
  });
});
