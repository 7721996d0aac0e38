import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { attempt } from '../../../core/base/errors.js';
import { CHORALE, CHORALED, run } from '../../core/cli/processes.js';
import { ApiCluster, TOKENS } from '../../core/features/coordination/daemon/http/api-cluster.js';
import { eventually } from '../../support/wait.js';

const plugin = (name: string, id: number, create = '', start = ''): string => `
  const service = { id: ${id}, name: '${name}' };
  export default { name: '${name}', version: '1', sdk: 1, service, create() {
    ${create}; return { ...service, priority: 10, version: 0, messages: [], start() { ${start} } };
  } };`;

describe("a start with applications' faults", function () {
  this.timeout(120_000);
  let api: ApiCluster;
  const path = (name: string): string => join(api.cluster.directory, name);
  const statusFor = async (name: keyof typeof TOKENS, token: string = TOKENS[name]) =>
    (await api.persist(`PUT /v1/map/${name}/a`, 1, { token }, [1])).status;
  const warnings = async (): Promise<string> =>
    JSON.parse((await api.cluster.command(1, 'status', '--json')).stdout).warnings.join('\n');

  before(async () => {
    api = await ApiCluster.make(1);
    rmSync(api.tokenFile(1, 'billing'));
    writeFileSync(path('creates.mjs'), plugin('creates', 57, "throw new Error('no database')"));
    writeFileSync(path('starts.mjs'), plugin('starts', 58, '', "throw new Error('no licence')"));
    const sections = [
      'access {\nuid: retired-user\nservices: cpg\n}\nuidgid {\ngid: retired-group\n}',
      `system {\nhttp_token_file: ${path('lost.token')}\nflight_recorder: ${path('recording')}\n}`,
      `logging {\nto_logfile: yes\nlogfile: ${path('lost/a.log')}\n}`,
      ...['lost', 'creates', 'starts'].map((name) => `service {\nname: ./${name}.mjs\n}`),
    ];
    appendFileSync(api.cluster.configFile(1), `${sections.join('\n')}\n`);
    await api.cluster.formed();
  });
  after(() => api.cluster.close());

  it('serves the others, grants nothing for the faults, and names each', async () => {
    expect([await statusFor('shop'), await statusFor('billing')]).to.deep.equal([200, 401]);
    expect((await api.persist('POST /v1/services/tickets/take', ['Ada'], {}, [1])).status).to.equal(200);
    expect((await api.send('GET /cluster.json')).status).to.equal(503);
    const text = await warnings();
    for (const name of 'billing-1.token retired-user retired-group lost.token a.log lost.mjs database licence'.split(
      ' ',
    ))
      expect(text).to.include(name);
    expect((await run(CHORALED, ['-t', ...api.cluster.daemonArguments(1)], api.cluster.env)).code).to.equal(8);
  });

  it('takes a repaired token file by itself, without its comments', async () => {
    const comments = ['#'.repeat(20), '-'.repeat(20), `#${TOKENS.shop}`];
    writeFileSync(path('new'), [...comments, '# since March', TOKENS.billing].join('\r\n'));
    renameSync(path('new'), api.tokenFile(1, 'billing'));
    await eventually('the grant', async () => (await statusFor('billing')) === 200);
    for (const token of comments) expect(await statusFor('billing', token)).to.equal(401);
  });

  it('revokes tokens and loads a repaired plugin at a reload, in spite of the other faults', async () => {
    writeFileSync(api.tokenFile(1, 'billing'), '');
    rmSync(api.tokenFile(1, 'shop'));
    mkdirSync(path('lost'));
    writeFileSync(path('lost.mjs'), plugin('lost', 59));
    const { code, stderr, stdout } = await api.cluster.command(1, 'reload');
    expect(code, stderr).to.equal(0);
    expect(stdout).to.include('no database').and.include('has no token').and.not.include('lost.mjs');
    expect([await statusFor('shop'), await statusFor('billing')]).to.deep.equal([401, 401]);
    await eventually(
      'the log',
      () => attempt(() => readFileSync(path('lost/a.log'), 'utf8').includes('reloaded')) === true,
    );
  });

  it('still refuses a new mistake at a reload, and replays all of this', async () => {
    const file = api.cluster.configFile(1);
    writeFileSync(file, readFileSync(file, 'utf8').replace('retired-user', 'misspelt-user'));
    expect((await api.cluster.command(1, 'reload')).stderr).to.match(/unchanged.*misspelt-user/s);
    const { code, stderr } = await run(CHORALE, ['replay', path('recording'), '--verify', '--plugins']);
    expect(code, stderr).to.equal(0);
  });
});
