import { execFileSync } from '../../support/commands.js';
import { builtFrom, builtOnce } from '../../support/build-cache.js';

const MIRROR = 'http://deb.debian.org/debian';
/** debootstrap does not resolve virtual packages, so python3-cffi-backend is listed for pcs. */
const PACKAGES_12 =
  `adduser corosync crmsh csync2 dbus iproute2 iputils-ping libatomic1 needrestart nftables openssh-client openssh-server pacemaker
  pacemaker-cli-utils pcs procps psmisc python3-cffi-backend rsync sudo systemd systemd-sysv`.split(/\s+/);
const PACKAGES_13 = ['adduser', 'corosync', 'libatomic1', 'pacemaker', 'systemd', 'systemd-sysv'];
const DATABASE =
  'dbus fence-agents iproute2 libatomic1 nginx postgresql procps resource-agents systemd-sysv telnet'.split(' ');

/** A Debian 12 with Pacemaker, pcs and crmsh, and without Node.js. */
export const debian12 = (): string => rootOf('bookworm', PACKAGES_12, process.env['DEBIAN_12_ROOT']);

/** A Debian 13 with Pacemaker, and without Node.js. */
export const debian13 = (): string => rootOf('trixie', PACKAGES_13);

/** A Debian 12 with PostgreSQL, nginx and the agents, and without Node.js or another cluster stack. */
export function debianWithDatabase(): string {
  // debootstrap cannot resolve these packages' dependencies. Like it, policy-rc.d keeps them from starting services.
  const script = `mount -t proc proc /proc && echo 'exit 101' > /usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d &&
    apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "$@" && rm /usr/sbin/policy-rc.d`;
  return builtFrom('database', DATABASE, (root) => {
    bootstrap('bookworm', ['adduser'], root);
    unshared('chroot', root, 'env', 'DEBIAN_FRONTEND=noninteractive', 'sh', '-c', script, 'sh', ...DATABASE);
    return root;
  });
}

/** Installs a system, unless an earlier run has. The hosts do not write to it. */
function rootOf(suite: string, packages: readonly string[], path?: string): string {
  const install = (root: string): string => bootstrap(suite, packages, root);
  return path === undefined ? builtFrom(suite, packages, install) : builtOnce(path, install);
}

function bootstrap(suite: string, packages: readonly string[], root: string): string {
  unshared('debootstrap', '--variant=minbase', `--include=${packages.join()}`, suite, root, MIRROR);
  return root;
}

/** An interrupted installation would leave /proc and /sys mounted in the folder. */
function unshared(...words: string[]): void {
  execFileSync('unshare', ['--mount', ...words], { encoding: 'utf8', stdio: 'pipe', timeout: 1_500_000 });
}
