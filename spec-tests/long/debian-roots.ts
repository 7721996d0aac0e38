import { execFileSync } from '../support/commands.js';
import { builtFrom, builtOnce } from './build-cache.js';

/** debootstrap does not resolve virtual packages, so python3-cffi-backend is listed for pcs. */
const PACKAGES_12 =
  `adduser corosync crmsh csync2 dbus iproute2 iputils-ping needrestart nftables openssh-client openssh-server pacemaker
  pacemaker-cli-utils pcs procps psmisc python3-cffi-backend rsync sudo systemd systemd-sysv`.split(/\s+/);
const PACKAGES_13 = ['adduser', 'corosync', 'nodejs', 'pacemaker', 'systemd', 'systemd-sysv'];

/** A Debian 12 with Pacemaker, pcs and crmsh, and without Node.js. */
export const debian12 = (): string => rootOf('bookworm', PACKAGES_12, process.env['DEBIAN_12_ROOT']);

/** A Debian 13 with Pacemaker and Debian's Node.js. */
export const debian13 = (): string => rootOf('trixie', PACKAGES_13);

/** Installs a system, unless an earlier run has. The hosts do not write to it. */
function rootOf(suite: string, packages: readonly string[], path?: string): string {
  const install = (root: string): string => {
    const words = ['--variant=minbase', `--include=${packages.join()}`, suite, root, 'http://deb.debian.org/debian'];
    // An interrupted debootstrap would leave /proc and /sys mounted in the folder.
    execFileSync('unshare', ['--mount', 'debootstrap', ...words], { stdio: 'pipe', timeout: 1_500_000 });
    return root;
  };
  return path === undefined ? builtFrom(suite, packages, install) : builtOnce(path, install);
}
