import { expect } from 'chai';
import { loggingOf } from '../../../../plugins/cman/ccs/logging.js';
import type { ClusterElement } from '../../../../core/base/cluster-document.js';
import { element } from './cluster.js';

const FILE = 1;
const SYSLOG = 2;
const STDERR = 4;
/** What daemons begin with: everything to local4 and to their file, from info on. */
const own = {
  debug: false,
  mode: FILE | SYSLOG,
  facility: 20 << 3,
  syslogPriority: 6,
  filePriority: 6,
  file: '/var/log/cluster/fenced.log',
};

function read(attributes: Record<string, string>, ...sections: ClusterElement[]) {
  return (settings = own) =>
    loggingOf(element('cluster', {}, element('logging', attributes, ...sections)), 'fenced', settings);
}

const daemon = (name: string, attributes: Record<string, string>): ClusterElement =>
  element('logging_daemon', { name, ...attributes });

describe('logging of the daemons of the cluster suite', () => {
  it('is their own where nothing is configured', () => {
    expect(loggingOf(element('cluster'), 'fenced', own)).to.deep.equal(own);
    expect(read({}, daemon('qdiskd', { debug: 'on' }))()).to.deep.equal(own);
  });

  it('follows the settings for all, and over them those for the daemon', () => {
    const all = { to_syslog: 'no', syslog_facility: 'daemon', syslog_priority: 'err', logfile: '/all' };
    const its = { to_logfile: 'no', syslog_facility: 'LOCAL1', logfile_priority: 'notice' };
    expect(read(all, daemon('fenced', its))({ ...own, mode: FILE | SYSLOG | STDERR })).to.deep.equal({
      debug: false,
      mode: STDERR,
      facility: 17 << 3,
      syslogPriority: 3,
      filePriority: 5,
      file: '/all',
    });
    expect(read({ to_syslog: 'no' }, daemon('fenced', { to_syslog: 'yes' }))()).to.deep.equal(own);
  });

  it('ignores words that there are not', () => {
    const wrong = {
      to_syslog: 'true',
      to_logfile: 'NO',
      syslog_facility: 'constructor',
      syslog_priority: '3',
      debug: '1',
    };
    expect(read(wrong)()).to.deep.equal(own);
  });

  it('with debug=on writes everything to the file, unless the daemon has it off', () => {
    const debugging = { ...own, debug: true, filePriority: 7 };
    expect(read({ debug: 'on', logfile_priority: 'err' })()).to.deep.equal(debugging);
    expect(read({}, daemon('fenced', { debug: 'on' }))()).to.deep.equal(debugging);
    expect(read({ debug: 'on' }, daemon('fenced', { debug: 'off' }))()).to.deep.equal(own);
  });

  it('keeps the debugging that the command line asks for', () => {
    expect(read({ debug: 'off', logfile_priority: 'err' })({ ...own, debug: true })).to.deep.equal({
      ...own,
      debug: true,
      filePriority: 7,
    });
  });

  it('is found whether a daemon has its name in capitals or not, as qdiskd does', () => {
    const root = element('cluster', {}, element('logging', {}, daemon('qdiskd', { logfile: '/qdisk.log' })));
    expect(loggingOf(root, 'QDISKD', own).file).to.equal('/qdisk.log');
  });

  it('understands the sections of older files, and leaves those of subsystems of corosync', () => {
    for (const name of ['logging_subsys', 'logger_subsys']) {
      expect(read({}, element(name, { subsys: 'fenced', logfile: '/old' }))().file).to.equal('/old');
    }
    expect(read({}, daemon('fenced', { subsys: 'CMAN', logfile: '/cman' }))()).to.deep.equal(own);
  });
});
