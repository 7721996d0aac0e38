// @needs root apache2 mysqld_safe pg_ctlcluster named slapd smbd wget /usr/share/tomcat10
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { execFileSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';
import { RealAgents } from './real-agents.js';

const ADDRESS = '192.0.2.10';

/** The element as Red Hat's tools write it, the commands that provide its data, and where it must listen. */
const SERVERS: readonly (readonly [element: string, setup: string, listener: string])[] = [
  ['<apache name="web" server_root="/etc/httpd" config_file="conf/httpd.conf" shutdown_wait="0"/>', ':', '*:80'],
  [
    '<mysql name="db" config_file="/srv/my.cnf" shutdown_wait="0"/>',
    String.raw`printf '[mysqld]\ndatadir=/srv/db\nport=3307\n' > /srv/my.cnf; cp -a /var/lib/mysql /srv/db`,
    `${ADDRESS}:3307`,
  ],
  [
    '<postgres-8 name="db" config_file="/srv/pg/postgresql.conf" postmaster_options="-D /srv/pg" postmaster_user="postgres"/>',
    'install -d -o postgres /srv/pg; cd /; runuser -u postgres -- /usr/lib/postgresql/*/bin/initdb -N /srv/pg; echo "port = 5440" >> /srv/pg/postgresql.conf',
    `${ADDRESS}:5440`,
  ],
  // With its default configuration, named would ask the root servers; the namespace has no route to them.
  ['<named name="dns" config_file="/etc/named.conf" named_options="-u named"/>', ':', `${ADDRESS}:53`],
  ['<openldap name="directory" config_file="/etc/openldap/slapd.conf" url_list="ldap:///"/>', ':', `${ADDRESS}:389`],
  ['<samba name="files" config_file="/etc/samba/smb.conf"/>', ':', `${ADDRESS}:445`],
  ['<smb name="old"/>', 'cp /etc/samba/smb.conf /etc/samba/smb.conf.old', '0.0.0.0:445'],
  ['<tomcat-6 name="shop" config_file="/etc/tomcat6/tomcat6.conf"/>', ':', '*:8080'],
];

describe("rgmanager's server types on Debian's agents and servers, in namespaces", function () {
  this.timeout(300_000);
  let holder: ChildProcess;
  let enter: string[];
  let real: RealAgents;
  const inside = (command: string): string =>
    execFileSync('nsenter', [...enter, 'sh', '-ec', command], { encoding: 'utf8' }).trim();
  const listeners = (): string[] => inside('ss -Hltn').split(/\s+/);

  beforeEach(async () => {
    // The shell is the namespace's init, which reaps the servers, and ends them all with itself.
    holder = spawn('unshare', ['--mount', '--net', '--pid', '--fork', '--mount-proc', 'sh', '-c', 'echo; cat; :']);
    await once(holder.stdout!, 'data');
    const init = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim();
    enter = [`--target=${init}`, '--mount', '--net', '--pid'];
    inside(`mount -t tmpfs none /run; mount -t tmpfs none /srv; mount -t sysfs none /sys; mkdir /run/resource-agents /run/lock /run/copy
      for path in /etc/samba /etc/apache2 /var/lib/samba /var/lib/ldap /var/lib/tomcat10 /var/cache/bind /var/cache/samba /var/cache/tomcat10; do
        copy=/run/copy/$(echo $path | tr / _); cp -a $path $copy; mount --bind $copy $path
      done
      mount -t tmpfs none /var/log; install -d -o tomcat /var/log/tomcat10; mkdir /var/log/apache2 /var/log/samba
      ip link add lan type veth peer name switch; ip address add 192.0.2.1/24 dev lan
      for link in lo lan switch; do ip link set $link up; done`);
    // Unlike the daemon, these agents' runner waits until nothing holds their output, and MariaDB's parent does.
    const buffered = 'out=$(mktemp -p /run); "$@" > $out 2>&1; code=$?; cat $out; exit $code';
    real = new RealAgents(['nsenter', ...enter, 'sh', '-c', buffered, 'sh']);
  });

  afterEach(async () => {
    real.runner.close();
    holder.stdin!.end();
    await once(holder, 'close');
  });

  const serviceOf = async (element: string) => {
    const content = `<service name="s">${element}<ip address="${ADDRESS}/24" monitor_link="0"/></service>`;
    return (await real.services(content, 'agent_directory="/nonexistent"'))[0]!;
  };

  for (const [element, setup, listener] of SERVERS) {
    it(`starts, finds and stops ${element.split(' ')[0]!}>`, async () => {
      const service = await serviceOf(element);
      // A standby lacks the data.
      expect([await real.probe(service), await real.act('stop', service)]).to.deep.equal(['stopped', 'ok']);
      inside(setup);
      expect(await real.act('start', service)).to.equal('ok');
      await eventually(
        listener,
        () => listeners().some((one) => one.replace('0.0.0.0:80', '*:80') === listener),
        120_000,
      );
      expect(await real.probe(service)).to.equal('running');
      expect([await real.act('stop', service), await real.probe(service)]).to.deep.equal(['ok', 'stopped']);
      expect(inside('ss -Hltn')).to.equal('');
    });
  }

  it('names the version that the data of PostgreSQL needs', async () => {
    inside('mkdir /srv/pg; echo 8.4 > /srv/pg/PG_VERSION');
    const service = await serviceOf(SERVERS[2]![0]);
    expect(await real.act('start', service)).to.contain('/srv/pg is of PostgreSQL 8.4');
  });
});
