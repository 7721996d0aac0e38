import { existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execFileSync } from '../support/commands.js';

/** debootstrap does not resolve virtual packages, so python3-cffi-backend is listed for pcs. */
const PACKAGES =
  `adduser corosync crmsh csync2 dbus iproute2 iputils-ping needrestart nftables openssh-client openssh-server pacemaker
  pacemaker-cli-utils pcs procps psmisc python3-cffi-backend rsync sudo systemd systemd-sysv`.split(/\s+/);

/** A Debian 12 with Pacemaker, pcs and crmsh, and without Node.js. The hosts do not write to it. */
export const DEBIAN_12 = process.env['DEBIAN_12_ROOT'] ?? join(tmpdir(), 'chorale-debian-12');

/** Installs it, unless an earlier run has. */
export function installDebian12(): void {
  if (existsSync(DEBIAN_12)) return;
  const root = mkdtempSync(`${DEBIAN_12}-`);
  try {
    const words = [
      '--variant=minbase',
      `--include=${PACKAGES.join()}`,
      'bookworm',
      root,
      'http://deb.debian.org/debian',
    ];
    execFileSync('debootstrap', words, { stdio: 'pipe', timeout: 1_500_000 });
    renameSync(root, DEBIAN_12);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
