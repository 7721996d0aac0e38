import { expect } from 'chai';
import { cleartextObjection } from '../../../../core/features/management/daemon/cleartext.js';

const OWN = `totem {\nversion: 2\n}\nservice {\nname: /opt/own.js\nlimit: 3\n}\nlogging {\nlogfile: /var/log/a\n}\n`;
const objection = (text: string) => cleartextObjection(Buffer.from(text), Buffer.from(OWN));

describe('a pushed file on a ring without encryption', () => {
  it('may tune the ring, load bundled services, turn encryption on, and keep or drop what the node runs', () => {
    for (const more of [
      'totem {\ntoken: 5000\nsecauth: on\n}',
      'service {\nname: chorale/ckpt\nver: 0\n}',
      'system {\nhttp: 127.0.0.1:9165\nstate_dir: /srv/state\n}',
      'logging {\ndebug: on\n}',
    ])
      expect(objection(`${OWN}${more}\n`), more).to.equal(undefined);
    expect(objection('totem {\nversion: 2\n}\n')).to.equal(undefined);
  });

  it('has no secrets, whatever their names', () => {
    for (const more of [
      'service_settings {\na {\npin: 1\n}\n}',
      'fencing {\n}',
      'amf {\n}',
      'service_settings.a.pin: 1',
      '# password: tulip',
    ])
      expect(objection(`${OWN}${more}\n`), more).to.include('has a password');
  });

  it('chooses nothing that the node runs or writes, and does not lift this rule', () => {
    for (const [path, more] of Object.entries({
      'totem.secauth': 'totem.secauth: off',
      'service.name': 'service {\nname: chorale/../../tmp/a.js\n}',
      'service.config': 'service {\nname: chorale/amf\nconfig: /tmp/a\n}',
      'quorum.device.heuristics.exec_a': 'quorum {\ndevice {\nheuristics {\nexec_a: /bin/true\n}\n}\n}',
      'logging.logger_subsys.logfile': 'logging {\nlogger_subsys {\nlogfile: /etc/a\n}\n}',
      'nodelist.node.system.state_dir': 'nodelist {\nnode {\nsystem {\nstate_dir: /etc\n}\n}\n}',
      'hooks.run': 'hooks {\nrun: /bin/true\n}',
    }))
      expect(objection(`${OWN}${more}\n`), more).to.include(`changes ${path},`);
    expect(objection(OWN.replace('limit: 3', 'limit: 4'))).to.include('changes service.');
  });
});
