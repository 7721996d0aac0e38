/** A stack in the shape that tutorials for Pacemaker give it. All scripts run inside a host's namespaces. */
export interface Stack {
  readonly name: string;
  /** They run on the first node, and then on each. */
  readonly prepareOnce?: string;
  readonly prepare?: string;
  /** The arguments of `amf add`, where `@` stands for `ocf:heartbeat:`. */
  readonly line: string;
  /** Runs on the client after the first start. */
  readonly write?: string;
  /** Succeeds on the client if the service works. */
  readonly client: string;
  /** Succeeds on a node if the last component is there. */
  readonly present: string;
  readonly fault: string;
}

export const VIP = '10.77.0.100';
const ADDRESS = `@IPaddr2 ip=${VIP} cidr_netmask=24 op monitor interval=30s`;
const CHECK = 'op monitor interval=3s timeout=30s';
const PG = '$(echo /usr/lib/postgresql/*/bin)';
const IQN = 'iqn.2026-01.org.example:disks';
const PSQL = `psql -h ${VIP} -U postgres -c`;
const MYSQL = `mariadb -h ${VIP} -e`;
const GET = `wget -q -t 1 -O - http://${VIP}/`;

const program = (name: string) => ({ present: `pgrep -x ${name}`, fault: `pkill -KILL -x ${name}` });
const lun = (id: number): string =>
  `@iSCSILogicalUnit implementation=tgt target_iqn=${IQN} lun=${id} path=/srv/lun${id}`;

export const STACKS: readonly Stack[] = [
  {
    name: 'apache',
    prepare: 'mkdir /var/log/apache2',
    line: `${ADDRESS} @apache configfile=/etc/apache2/apache2.conf statusurl=http://localhost/server-status ${CHECK}`,
    client: GET,
    ...program('apache2'),
  },
  {
    name: 'nginx',
    prepare: 'mkdir /var/log/nginx',
    line: `${ADDRESS} @nginx configfile=/etc/nginx/nginx.conf op start timeout=40s interval=0 op stop timeout=60s ${CHECK}`,
    client: GET,
    ...program('nginx'),
  },
  {
    name: 'postgresql',
    prepareOnce: `install -d -o postgres /srv/pg; runuser -u postgres -- ${PG}/initdb -N /srv/pg
      echo "listen_addresses = '*'" >>/srv/pg/postgresql.conf; echo 'host all all samenet trust' >>/srv/pg/pg_hba.conf`,
    line: `@Filesystem device=/srv/pg directory=/mnt/pg fstype=none options=bind force_unmount=safe ${ADDRESS}
      @pgsql pgctl=${PG}/pg_ctl pgdata=/mnt/pg ${CHECK} on-fail=restart`,
    write: `${PSQL} 'create table kept ()'`,
    client: `${PSQL} 'table kept'`,
    ...program('postgres'),
  },
  {
    name: 'mariadb',
    prepareOnce: 'mariadb-install-db --user=mysql --datadir=/srv/mysql --skip-test-db',
    prepare: 'mkdir /var/log/mysql',
    line: `${ADDRESS} @mysql binary=/usr/bin/mysqld_safe config=/etc/mysql/my.cnf datadir=/srv/mysql pid=/run/mysqld/mysqld.pid
      socket=/run/mysqld/mysqld.sock additional_parameters='--bind-address=0.0.0.0 --skip-grant-tables --skip-name-resolve'
      op start timeout=60s stop timeout=60s ${CHECK}`,
    write: `${MYSQL} 'create database kept'`,
    client: `${MYSQL} 'use kept'`,
    present: 'pgrep -x mariadbd',
    fault: "pkill -KILL -x 'mysqld_safe|mariadbd'",
  },
  {
    name: 'redis',
    prepareOnce: `install -d -o redis /srv/redis; printf 'dir /srv/redis\\nappendonly yes\\nprotected-mode no\\n' >/srv/redis.conf`,
    line: `${ADDRESS} @redis config=/srv/redis.conf ${CHECK}`,
    write: `redis-cli -e -h ${VIP} set key kept`,
    client: `redis-cli -h ${VIP} get key | grep kept`,
    ...program('redis-server'),
  },
  {
    name: 'iscsi-storage',
    prepareOnce: 'truncate -s 8M /srv/lun1 /srv/lun2',
    prepare: 'tgtd >/dev/null 2>&1; until tgtadm --op show --mode target; do sleep 0.1; done',
    line: `@iSCSITarget implementation=tgt tid=1 iqn=${IQN} ${lun(1)} ${lun(2)} ${CHECK} ${ADDRESS}`,
    client: `: </dev/tcp/${VIP}/3260`,
    // The controller and the disks have six different identifiers, which are the same on each node.
    present: `tgtadm --op show --mode target | grep -E 'SCSI (ID|SN)' | sort -u >/run/ids; [ $(wc -l </run/ids) = 6 ]
      [ -e /srv/ids ] || cp /run/ids /srv; cmp /run/ids /srv/ids`,
    fault: 'tgtadm --op delete --mode logicalunit --tid 1 --lun 2',
  },
  {
    name: 'haproxy',
    prepare: `mount -t tmpfs own /etc/haproxy
      printf 'frontend web\\n mode http\\n timeout client 5s\\n bind ${VIP}:80\\n http-request return status 200\\n' >/etc/haproxy/haproxy.cfg`,
    line: `${ADDRESS} lsb:haproxy ${CHECK}`,
    client: GET,
    ...program('haproxy'),
  },
  {
    name: 'dns',
    prepareOnce: `echo 'options { directory "/run/named"; recursion no; dnssec-validation no; notify no; };
      zone "localhost" { type master; file "/etc/bind/db.local"; };' >/srv/named.conf`,
    prepare: 'install -d -o bind /run/named',
    line: `${ADDRESS} @named named_user=bind named_config=/srv/named.conf ${CHECK}`,
    client: `host -t A localhost. ${VIP}`,
    ...program('named'),
  },
  {
    name: 'ldap',
    prepareOnce: `mkdir /srv/ldap; printf '%s\\n' 'include /etc/ldap/schema/core.schema' 'pidfile /run/slapd.pid' 'moduleload back_mdb' \\
      'database mdb' 'suffix o=example' 'directory /srv/ldap' >/srv/slapd.conf
      printf 'dn: o=example\\nobjectClass: organization\\no: example\\n' | slapadd -f /srv/slapd.conf`,
    line: `${ADDRESS} @slapd config=/srv/slapd.conf ${CHECK}`,
    client: `ldapsearch -x -H ldap://${VIP} -b o=example`,
    ...program('slapd'),
  },
  {
    name: 'rsync',
    prepareOnce: `printf 'pid file = /run/rsyncd.pid\\nreverse lookup = no\\n[files]\\npath = /srv/bin\\n' >/srv/rsyncd.conf`,
    line: `@symlink link=/mnt/rsyncd.conf target=/srv/rsyncd.conf ${ADDRESS} @rsyncd conffile=/mnt/rsyncd.conf ${CHECK}`,
    client: `rsync ${VIP}::files`,
    ...program('rsync'),
  },
  {
    name: 'memcached',
    line: `${ADDRESS} @anything binfile=/usr/bin/memcached cmdline_options='-u memcache -l ${VIP}' ${CHECK}`,
    client: `exec 3<>/dev/tcp/${VIP}/11211; echo version >&3; head -n 1 <&3 | grep VERSION`,
    ...program('memcached'),
  },
  {
    name: 'router',
    line: `@iface-macvlan device=eth0 name=uplink @IPaddr2 ip=10.79.0.1 cidr_netmask=24 nic=uplink
      @Route destination=10.80.0.0/24 device=uplink source=10.79.0.1 ${CHECK}`,
    write: 'ip address add 10.80.0.3/24 dev eth0; ip route add 10.79.0.0/24 dev eth0 src 10.80.0.3',
    // Only a host with the route can answer.
    client: 'ip neighbour flush dev eth0; (: </dev/tcp/10.79.0.1/9) 2>&1 | grep refused',
    present: 'ip route | grep 10.80.0.0',
    fault: 'ip route delete 10.80.0.0/24',
  },
];
