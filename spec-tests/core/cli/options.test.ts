import { expect } from 'chai';
import { readDaemonArguments } from '../../../core/daemon/process/options.js';

describe("cli: choraled's arguments", () => {
  it('are by default a daemon in the background with the usual configuration', () => {
    expect(readDaemonArguments([])).to.deep.equal({
      kind: 'run',
      options: { config: '/etc/corosync/corosync.conf', foreground: false, withStdin: false, background: false },
    });
  });

  for (const args of [
    ['-f', '-c', 'x.conf', '-i', 'n1'],
    ['-fcx.conf', '-in1'],
    ['--foreground', '--config=x.conf', '--instance', 'n1'],
  ]) {
    it(`are read from ${args.join(' ')}`, () => {
      expect(readDaemonArguments(args)).to.deep.equal({
        kind: 'run',
        options: { config: 'x.conf', instance: 'n1', foreground: true, withStdin: false, background: false },
      });
    });
  }

  it('ask for a check with -t, whatever else is there', () => {
    expect(readDaemonArguments(['-t', '-f', '-c', 'x.conf'])).to.deep.equal({ kind: 'check', config: 'x.conf' });
    expect(readDaemonArguments(['--check-config', '-i', 'b'])).to.deep.include({ kind: 'check', instance: 'b' });
  });

  it('join a cluster without a configuration, as cman_tool says it to the engine', () => {
    const args = ['-f', '--join', 'alpha', '--node', '10.0.0.1', '--key', '/etc/key'];
    expect(readDaemonArguments(args)).to.deep.include({
      kind: 'run',
      options: { config: 'join:alpha', foreground: true, withStdin: false, background: false },
      variables: { CMAN_CLUSTER_NAME: 'alpha', CMAN_NODENAME: '10.0.0.1', CMAN_KEYFILE: '/etc/key' },
    });
    expect(readDaemonArguments(['--join', 'a', '-c', 'x.conf'])).to.include({ kind: 'text', exitCode: 1 });
    expect(readDaemonArguments(['--node', 'a'])).to.include({ kind: 'text', exitCode: 1 });
  });

  for (const [environment, config] of [
    [{ COROSYNC_DEFAULT_CONFIG_IFACE: 'xmlconfig:cmanpreconfig' }, '/etc/cluster/cluster.conf'],
    [{ COROSYNC_DEFAULT_CONFIG_IFACE: 'xmlconfig', COROSYNC_CLUSTER_CONFIG_FILE: '/tmp/a' }, '/tmp/a'],
    [{ COROSYNC_DEFAULT_CONFIG_IFACE: 'ldapconfig:cmanpreconfig' }, 'ldap:///'],
    [{ CMAN_NOCONFIG: 'true' }, 'join:RHCluster'],
    [{ CMAN_NOCONFIG: 'true', CMAN_CLUSTER_NAME: 'alpha' }, 'join:alpha'],
    [{ COROSYNC_DEFAULT_CONFIG_IFACE: 'corosync_parser' }, '/etc/corosync/corosync.conf'],
  ] as const) {
    it(`follow cman_tool where it starts the daemon: ${Object.values(environment).join(' ')}`, () => {
      expect(readDaemonArguments(['-t'], environment)).to.deep.equal({ kind: 'check', config });
      expect(readDaemonArguments(['-t', '-c', 'x'], environment)).to.deep.equal({ kind: 'check', config: 'x' });
    });
  }

  it('may be those that cman_tool join -P gives', () => {
    expect(readDaemonArguments(['-f', '-p'])).to.have.nested.property('options.plainPriority', true);
  });

  it('ask for the version with -v', () => {
    expect(readDaemonArguments(['-v'])).to.deep.equal({ kind: 'version' });
    expect(readDaemonArguments(['--version', '-t'])).to.deep.equal({ kind: 'version' });
  });

  it('print help with -h, as success', () => {
    const call = readDaemonArguments(['-h']);
    expect(call).to.include({ kind: 'text', exitCode: 0 });
    expect(call)
      .to.have.property('text')
      .that.matches(/Usage: choraled.*-c, --config <file>.*SIGHUP/s);
  });

  for (const args of [['-x'], ['-c'], ['extra'], ['-f', 'extra']]) {
    it(`refuse ${args.join(' ')} with exit code 1, as Corosync does, and point to the help`, () => {
      const call = readDaemonArguments(args);
      expect(call).to.include({ kind: 'text', exitCode: 1 });
      expect(call).to.have.property('text').that.contains('choraled -h');
    });
  }
});
