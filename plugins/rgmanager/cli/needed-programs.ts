import { accessSync, constants } from 'node:fs';
import { resolve } from 'node:path';
import { attempt } from 'chorale/sdk/library';
import { flagOf } from '../configuration/findings.js';
import type { Resource } from '../configuration/types.js';
import { readAgentSource, type AgentSource } from './agent-source.js';

interface Need {
  /** Any one of them suffices. */
  readonly programs: readonly string[];
  readonly remedy: string;
  /** The types that need it, whichever agent runs them. Otherwise an agent needs it if its code names it. */
  readonly types?: readonly string[];
  readonly applies?: (resource: Resource) => boolean;
}

const DEFAULT_PATH = `${process.env['PATH']}:/usr/local/sbin:/usr/sbin:/sbin`;

const ofSuite = (...programs: string[]): Need => ({ programs, remedy: 'install it from the Red Hat cluster suite' });
const ofPackage = (name: string, program = name): Need => ({
  programs: [program],
  remedy: `install the package ${name}`,
});
const atPath = (programs: string[]): Need => ({ programs, remedy: 'install it, or link it there' });
const isOn = (name: string) => (resource: Resource) => flagOf(resource.parameters[name]) === true;
const isCifs = ({ parameters }: Resource): boolean => parameters['fstype'] === 'cifs';

const ofBuiltIn = (types: string[], name: string, ...programs: string[]): Need => ({
  ...ofPackage(name),
  programs,
  types,
  applies: ({ agent }) => agent.kind === 'mapped',
});

/** Agents declare no programs, and most carry on without one: `ip` announces no address, and `lvm` takes a living owner for dead. */
const NEEDS: readonly Need[] = [
  {
    programs: ['ccs_tool'],
    remedy: "install it from the Red Hat cluster suite, with Chorale's libccs",
    applies: ({ type, parameters }) => type !== 'mysql' || !('listen_address' in parameters),
  },
  ofSuite('cman_tool'),
  ofSuite('clustat'),
  ofSuite('clusvcadm'),
  {
    ...ofSuite('clufindhostname'),
    applies: (one) => !['ip', 'fs', 'clusterfs'].includes(one.type) || isOn('nfslock')(one),
  },
  ofPackage('corosync', 'corosync-quorumtool'),
  ofPackage('iputils-arping', 'arping'),
  ofPackage('iputils-ping', 'ping'),
  { ...ofPackage('ethtool'), applies: ({ parameters }) => flagOf(parameters['monitor_link']) !== false },
  { ...ofPackage('psmisc', 'fuser'), applies: isOn('force_unmount') },
  ofPackage('procps', 'ps'),
  ...['/etc/init.d/nfs', '/etc/init.d/rpcgssd', '/etc/init.d/rpcidmapd', '/usr/sbin/tomcat6'].map((path) =>
    atPath([path]),
  ),
  {
    ...ofPackage('nfs-kernel-server', 'exportfs'),
    applies: (one) => !one.type.endsWith('fs') || isOn('nfsrestart')(one),
  },
  { ...ofPackage('iproute2', 'ip'), types: ['ip'] },
  { ...ofPackage('lvm2', 'lvm'), types: ['lvm'] },
  { ...ofPackage('nfs-common', 'mount.nfs'), types: ['netfs'], applies: (one) => !isCifs(one) },
  { ...ofPackage('cifs-utils', 'mount.cifs'), types: ['netfs'], applies: isCifs },
  { ...ofPackage('libvirt-clients'), programs: ['virsh', 'xm'], types: ['vm'] },
  ofBuiltIn(['fs', 'clusterfs', 'netfs'], 'kmod', 'modprobe'),
  ofBuiltIn(['fs', 'clusterfs', 'netfs'], 'psmisc', 'fuser'),
  ofBuiltIn(['apache'], 'apache2', 'apache2', 'httpd'),
  ofBuiltIn(['apache'], 'wget', 'wget', 'curl'),
  ofBuiltIn(['mysql'], 'mariadb-server', 'mysqld_safe'),
  ofBuiltIn(['postgres-8'], 'postgresql', 'pg_ctlcluster', 'pg_ctl'),
  ofBuiltIn(['named'], 'bind9', 'named'),
  ofBuiltIn(['openldap'], 'slapd', 'slapd'),
  ofBuiltIn(['openldap'], 'ldap-utils', 'ldapsearch'),
  ofBuiltIn(['tomcat-5', 'tomcat-6'], 'tomcat10', 'java'),
  ofBuiltIn(['tomcat-5', 'tomcat-6'], 'wget', 'wget'),
  ofBuiltIn(['samba', 'smb'], 'samba', 'smbd'),
];

/** All resources of a type share one `agent`. */
const sources = new WeakMap<Resource['agent'], AgentSource>();

export function isExecutable(path: string): boolean {
  return attempt(() => (accessSync(path, constants.X_OK), true)) === true;
}

export function isInstalled(program: string, path = DEFAULT_PATH): boolean {
  return path.split(':').some((directory) => isExecutable(resolve(directory, program)));
}

/** A message for each program or file that the resource's agent needs, and that this machine lacks. */
export function missingProgramsOf(resource: Resource): string[] {
  const { type, agent, parameters } = resource;
  if (agent.kind === 'rgmanager' && !sources.has(agent)) sources.set(agent, readAgentSource(agent.path));
  const { code = '', missing = [] } = sources.get(agent) ?? {};
  const path = /^(?:export )?PATH="?([\w/:.-]+)"?\s*$/m.exec(code)?.[1];
  const isNamed = (program: string): boolean => new RegExp(`(^|[\\s(\`"|;&/])${program}($|[\\s)\`"|;&])`).test(code);
  const needs = [
    ...NEEDS.filter(
      ({ programs, types, applies }) =>
        (types?.includes(type) ?? programs.some(isNamed)) && applies?.(resource) !== false,
    ),
    ...assignedPrograms(code, parameters).map(atPath),
  ];
  const lacking = needs.filter(({ programs }) => !programs.some((program) => isInstalled(program, path)));
  return [
    ...missing.map((file) => `<${type}> needs ${file}, which this node lacks: copy it with the agent`),
    ...lacking.map(({ programs, remedy }) => {
      const place = path === undefined || programs[0]!.startsWith('/') ? '' : ` in ${path}`;
      return `<${type}> needs ${programs.join(' or ')}, which this node lacks${place}: ${remedy}`;
    }),
  ];
}

/** Agents keep their server's path in a variable. Several values of one variable are alternatives, and an attribute overrides them. */
function assignedPrograms(code: string, parameters: Resource['parameters']): string[][] {
  const values = new Map<string, string[]>();
  for (const [, name, program] of code.matchAll(/\b(\w+)="?((?:\/[\w.-]+)*\/s?bin\/[\w.+-]+)"?[ \t]*$/gm))
    values.set(name!, [...(values.get(name!) ?? []), program!]);
  for (const [, name, attribute] of code.matchAll(/\b(\w+)="?\$\{?OCF_RESKEY_(\w+)/g))
    if (values.has(name!) && attribute! in parameters) values.set(name!, [parameters[attribute!]!]);
  return [...values.values()];
}
