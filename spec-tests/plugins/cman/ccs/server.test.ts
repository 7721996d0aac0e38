import { expect } from 'chai';
import { SimulatedSockets } from '../../../../core/sdk/testing/sockets.js';
import { serveCcs } from '../../../../plugins/cman/ccs/server.js';
import { packed } from '../../../../plugins/cman/ccs/words.js';
import type { ClusterElement } from '../../../../core/base/cluster-document.js';
import { EngineUser } from '../../../core/daemon/engine-user.js';
import { cluster, element } from './cluster.js';

const PATH = '/run/ccs';

describe('the server of ccs', () => {
  let document: ClusterElement | undefined;
  let sockets: SimulatedSockets;
  let complaints: string[];
  beforeEach(() => {
    document = cluster(7);
    complaints = [];
    sockets = new SimulatedSockets();
    const log = { enabled: () => true, log: (_severity: string, text: string) => void complaints.push(text) };
    serveCcs(sockets.capability(new EngineUser()), PATH, () => document, log);
  });

  const textOf = (bytes: Uint8Array): readonly string[] =>
    new TextDecoder().decode(bytes.subarray(4)).slice(0, -1).split('\0');

  /** The words of the answer to a request in these pieces. */
  function answerTo(...pieces: readonly Uint8Array[]): readonly string[] {
    const program = sockets.connect(PATH);
    for (const chunk of pieces) program.write(chunk);
    expect(program.open, 'the connection is open').to.equal(false);
    expect(program.received).to.have.length(1);
    return textOf(program.received[0]!);
  }
  const ask = (...words: readonly string[]): readonly string[] => answerTo(packed(words));

  it('answers a request that comes byte by byte, and others meanwhile', () => {
    const slow = sockets.connect(PATH);
    const bytes = packed(['get', 'simple', '/cluster/@name']);
    for (const byte of bytes.subarray(0, -1)) {
      slow.write(Uint8Array.of(byte));
      expect(ask('version')).to.deep.equal(['ok', '7']);
    }
    expect(slow.received).to.deep.equal([]);
    slow.write(bytes.subarray(-1));
    expect(textOf(slow.received[0]!)).to.deep.equal(['ok', 'alpha']);
  });

  it('refuses what is no request, says why, and goes on', () => {
    const noWords = Uint8Array.of(0, 0, 0, 1, 65);
    const tooLong = packed(['get', 'simple', 'x'.repeat(9000)]);
    const requests = [Uint8Array.of(0, 0, 0, 0), Uint8Array.of(255, 255, 255, 255), noWords, tooLong];
    for (const words of [[''], ['set'], ['get'], ['get', 'sql', '/'], ['logging', 'fenced'], ['list', 'simple', 'x']]) {
      requests.push(packed(words));
    }
    for (const [i, request] of requests.entries()) {
      expect(answerTo(request)).to.deep.equal(['EINVAL']);
      expect(complaints).to.have.length(i + 1);
    }
    expect(complaints).to.include(
      "A request for the cluster's configuration is refused: its last string is not terminated",
    );
    expect(ask('version')).to.deep.equal(['ok', '7']);
  });

  it('goes on with a list where the request says, and begins again with another configuration', () => {
    const list = (place: string): readonly string[] => ask('list', 'simple', '/cluster/@*', place);
    const [, first, second] = list('');
    expect(first).to.equal('name=alpha');
    const [, value, end] = list(second!);
    expect(value).to.equal('config_version=7');
    expect(list(end!)).to.deep.equal(['EINVAL']);
    document = cluster(8);
    expect(list(end!)[1]).to.equal('name=alpha');
  });

  it('has no data without a configuration that has a version', () => {
    for (const none of [undefined, element('cluster', { name: 'alpha' })]) {
      document = none;
      expect(ask('version')).to.deep.equal(['ENODATA']);
      expect(ask('get', 'simple', '/cluster/@name')).to.deep.equal(['ENODATA']);
    }
  });

  it('says that it cannot listen', async () => {
    const user = new EngineUser();
    const log = {
      enabled: () => true,
      log: (_severity: string, text: string) => {
        complaints.push(text);
        user.heard();
      },
    };
    serveCcs(sockets.capability(user), PATH, () => document, log);
    await user.until(() => complaints[0]);
    expect(complaints).to.deep.equal([
      "Cannot serve the configuration to the cluster suite's programs: /run/ccs is taken",
    ]);
  });
});
