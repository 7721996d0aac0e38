import type { AgentCall } from '../node/types.js';
import type { Mapping, Preparation, Values } from './mappings.js';

/*
 * The original agents only check that the server's process exists. Those of resource-agents also send a request, which a sound server
 * may refuse, such as an anonymous search or the root page of a Tomcat. So that request is switched off where it can fail.
 */

const STATE_DIRECTORY = '/run/resource-agents';

/** Debian has the file that a cluster.conf names by default at another path. A file at Red Hat's path has precedence. */
const LOCATE = `
located() { [ ! -e "$1" ] && [ "$1" = "$2" ] && [ -e "$3" ] && file=$3 || { file=$1; false; }; }
note() { [ $action != start ] || echo "$*"; }
locate() { ! located "$@" || note "$1 does not exist, so $3 is used"; echo "file=$file"; }
starting() { [ $action = start ]; }
newest() { ls -d "$@" 2>/dev/null | sort -V | tail -n 1; }
give() { [ -z "$2" ] || echo "$1=$2"; }`;

const APACHE = `
locate "$config" /etc/httpd/conf/httpd.conf /etc/apache2/apache2.conf
[ "$file" = "$config" ] || echo server_root=/etc/apache2`;

// The agent's own defaults would override the file's settings, and so start another database.
const MYSQL = `
locate "$config" /etc/my.cnf /etc/mysql/my.cnf
settings=$(my_print_defaults --defaults-file="$file" --mysqld 2>/dev/null || my_print_defaults --defaults-file="$file" mysqld 2>/dev/null; set -f; printf '%s\\n' $options)
setting() { echo "$settings" | sed -n "s/^--$1=//p" | tail -n 1; }
datadir=$(setting datadir) log=$(setting 'log[-_]error')
if starting && [ "$file" != "$config" ] && [ -n "$storage" ] && [ "$(stat -c %m "\${datadir:-/var/lib/mysql}")" = / ]; then
  echo "the datadir of $file is on no file system of the service: set it there, or copy $config from the old host"; exit 1
fi
! starting || [ -n "$log" ] || mkdir -p /var/log/mysql
give datadir "$datadir"; give log "$log"; give socket "$(setting socket)"; give user "$(setting user)"; give pid "$(setting 'pid[-_]file')"`;

// Debian has one pg_ctl for each major version, and only that of the data can start it.
const POSTGRES = `
setting() { sed -n "s/^[ \\t]*$1[ \\t=]\\{1,\\}'\\{0,1\\}\\([^'#, \\t]*\\).*/\\1/p" "$config" 2>/dev/null | tail -n 1; }
data=$(setting data_directory); data=\${data:-$directory}
version=$(cat "$data/PG_VERSION" 2>/dev/null)
control=/usr/lib/postgresql/$version/bin/pg_ctl
if [ ! -x "$control" ]; then
  control=$(newest /usr/lib/postgresql/*/bin/pg_ctl)
  if starting && [ -n "$version" ] && [ -n "$control" ]; then
    echo "$data is of PostgreSQL $version: install that version, or upgrade the data"; exit 1
  fi
fi
give data "$data"; give control "$control"; give port "$(setting port)"; give sockets "$(setting unix_socket_directories)"`;

const NAMED = `
locate "$config" /etc/named.conf /etc/bind/named.conf
give pidfile "$(named-checkconf -p "$file" 2>/dev/null | sed -n 's/^[ \\t]*pid-file "\\(.*\\)";/\\1/p')"
id "$user" >/dev/null 2>&1 && echo "user=$user" || echo user=bind`;

const OPENLDAP = `
locate "$config" /etc/openldap/slapd.conf /etc/ldap/slapd.d
give pidfile "$(cat "$file" "$file/cn=config.ldif" 2>/dev/null | sed -n 's/^\\(pidfile\\|olcPidFile:\\)[ \\t]*//p' | tr -d '"' | tail -n 1)"
case $user:$file in :/etc/ldap/*) user=openldap ;; :*) user=root ;; esac
id "$user" >/dev/null 2>&1 || user=openldap
give user "$user"; give group "$(id -gn "$user" 2>/dev/null)"`;

// As for the original agent, the file is a shell script with Tomcat's variables.
const TOMCAT = `
[ ! -r "$config" ] || . "$config" >/dev/null
[ -x "$CATALINA_HOME/bin/catalina.sh" ] || CATALINA_HOME=$(dirname "$(newest /usr/share/tomcat[0-9]*/bin/catalina.sh)")/..
CATALINA_HOME=$(realpath "$CATALINA_HOME") base=\${base:-$CATALINA_BASE}
case $base in '' | /usr/share/tomcat[56]) [ -e "$base/conf/server.xml" ] || base=/var/lib/\${CATALINA_HOME##*/} ;; esac
[ -x "\${JAVA_HOME:-/none}/bin/java" ] || JAVA_HOME=$(realpath /usr/bin/java | sed 's,/bin/java$,,')
user=\${user:-\${TOMCAT_USER:-tomcat}}
! starting || install -d -o "$user" "$run" || exit 1
give home "$CATALINA_HOME"; give base "$base"; give user "$user"; give java_home "$JAVA_HOME"; give java_options "$JAVA_OPTS"; give options "$CATALINA_OPTS"`;

const apache: Mapping = {
  agent: 'apache',
  prepare: ({ server_root: root, config_file: file = '' }, call) =>
    preparation(APACHE, call, { config: file.startsWith('/') ? file : `${root!.replace(/\/+$/, '')}/${file}` }),
  translate: ({ name = '', file, httpd, server_root: root, httpd_options: options }) => ({
    // A configuration may test for the resource's name with <IfDefine>.
    parameters: { configfile: file, httpd, options: words(/^\S+$/.test(name) && `-D${name}`, `-d ${root}`, options) },
  }),
};

const mysql: Mapping = {
  agent: 'mysql',
  prepare: ({ config_file: config, mysqld_options: options, service_storage: storage }, call) =>
    preparation(MYSQL, call, { config, options, storage }),
  translate: (values, call) => {
    const { file: config, datadir, log, socket, user, pid = `/run/mysqld/${instanceOf(call)}.pid` } = values;
    const address = values['listen_address']?.split('/')[0] ?? addressesOf(values)[0];
    const options = words(address && `--bind-address=${address}`, values['mysqld_options']);
    return { parameters: { config, datadir, log, socket, user, pid, additional_parameters: options } };
  },
};

const postgres: Mapping = {
  agent: 'pgsql',
  prepare: ({ config_file: config = '', postmaster_options: options }, call) =>
    preparation(POSTGRES, call, { config, directory: option(options, 'D').value ?? config.replace(/\/[^/]*$/, '') }),
  translate: (values) => {
    const { rest } = option(values['postmaster_options'], 'D');
    const addresses = addressesOf(values).join(',');
    return {
      parameters: {
        config: values['config_file'],
        pgdata: values['data'],
        pgctl: values['control'],
        pgdba: values['postmaster_user'],
        pgport: option(rest, 'p').value ?? values['port'],
        socketdir: option(rest, 'k').value ?? values['sockets'] ?? '/run/postgresql',
        start_opt: words(addresses && `-h ${addresses}`, rest),
      },
    };
  },
};

const named: Mapping = {
  agent: 'named',
  prepare: ({ config_file: config, named_options: options }, call) =>
    preparation(NAMED, call, { config, user: option(options, 'u').value }),
  translate: ({ file, user, pidfile, named_options: options }) => ({
    parameters: {
      named_config: file,
      named_user: user,
      named_pidfile: pidfile,
      named_options: option(options, 'u').rest,
      host: '/bin/echo',
      host_options: 'named has address',
      monitor_request: '127.0.0.1',
    },
  }),
};

const openldap: Mapping = {
  agent: 'slapd',
  prepare: ({ config_file: config, slapd_options: options }, call) =>
    preparation(OPENLDAP, call, { config, user: option(options, 'u').value }),
  translate: (values, call) => {
    const hosts = addressesOf(values).map((address) => (address.includes(':') ? `[${address}]` : address));
    const bound = (url: string): string[] =>
      hosts.length > 0 && /^ldaps?:\/\/(?:[:/]|$)/.test(url)
        ? hosts.map((host) => url.replace('//', `//${host}`))
        : [url];
    return {
      parameters: {
        config: values['file'],
        // Without one, the agent fails a stop on a node that lacks the configuration.
        pidfile: values['pidfile'] ?? `${STATE_DIRECTORY}/${instanceOf(call)}.pid`,
        user: values['user'],
        group: values['group'],
        services: values['url_list']!.split(/\s+/).flatMap(bound).join(' '),
        parameters: option(values['slapd_options'], 'u').rest,
        watch_suffix: 'none',
      },
    };
  },
};

const tomcat: Mapping = {
  agent: 'tomcat',
  prepare: ({ config_file: config, catalina_base: base, tomcat_user: user }, call) =>
    preparation(TOMCAT, call, { config, base, user, run: `/run/${instanceOf(call)}` }),
  translate: (values, call) => ({
    parameters: {
      tomcat_name: instanceOf(call),
      tomcat_user: values['user'],
      java_home: values['java_home'],
      java_opts: values['java_options'],
      catalina_home: values['home'],
      catalina_base: values['base'],
      catalina_opts: values['catalina_options'] ?? values['options'],
      catalina_pid: `/run/${instanceOf(call)}/catalina.pid`,
      catalina_tmpdir: '/tmp',
      // The agent passes it to wget.
      statusurl: '--version',
    },
  }),
};

/** resource-agents has no agent for a single Samba server. */
const samba: Mapping = {
  agent: 'anything',
  prepare: (_values, call) =>
    call.action === 'start'
      ? preparation('mkdir -p /run/samba "$run"', call, { run: `/run/${instanceOf(call)}` })
      : undefined,
  translate: (values, call) => {
    const { name = '', config_file: file = `/etc/samba/smb.conf.${name}` } = values;
    const addresses = addressesOf(values).join(',');
    const pidfile = `${STATE_DIRECTORY}/${instanceOf(call)}.pid`;
    // The file of an <smb> names its own interfaces.
    const own = call.resource.type === 'samba' && [
      ...(addresses === '' ? [] : [`interfaces=${addresses}`, 'bindinterfacesonly=yes']),
      `netbiosname=${name.replace(/[^\w.-]/g, '_')}`,
    ];
    const settings = [`piddirectory=/run/${instanceOf(call)}`, ...(own || [])].map((setting) => `--option=${setting}`);
    return {
      parameters: {
        binfile: '/usr/sbin/smbd',
        cmdline_options: words(`--foreground -s '${file}'`, ...settings, values['smbd_options']),
        pidfile,
        // The agent would report a start before smbd has read its configuration.
        monitor_hook: call.action === 'start' ? `sleep 2; kill -s 0 $(cat ${pidfile})` : undefined,
      },
    };
  },
};

/** rgmanager's server types on the agents of resource-agents. */
export const SERVER_MAPPINGS: Readonly<Record<string, Mapping>> = {
  apache,
  mysql,
  'postgres-8': postgres,
  named,
  openldap,
  'tomcat-5': tomcat,
  'tomcat-6': tomcat,
  samba,
  smb: samba,
};

export function instanceOf({ resource }: AgentCall): string {
  return resource.id.replace(/[^\w.-]/g, '_');
}

function preparation(script: string, { action }: AgentCall, given: Values): Preparation {
  const variables = Object.entries(given).map(([name, value = '']) => [name, value] as const);
  return { script: `${LOCATE}\n${script}`, variables: { action, ...Object.fromEntries(variables) } };
}

const addressesOf = ({ service_addresses: addresses }: Values): string[] => addresses?.split(' ') ?? [];

const words = (...parts: (string | false | undefined)[]): string | undefined =>
  parts.filter(Boolean).join(' ') || undefined;

/** Takes an option with a value, such as `-D DIR`, out of a command line. */
function option(line = '', letter: string): { value: string | undefined; rest: string | undefined } {
  const pattern = new RegExp(String.raw`(?:^|\s)-${letter}\s*(?:"([^"]*)"|'([^']*)'|(\S+))`);
  const [, ...forms] = pattern.exec(line) ?? [];
  return { value: forms.find(Boolean), rest: line.replace(pattern, '').trim() || undefined };
}
