import type { Machines } from './machines.js';

/** The machines have no udev and no dmeventd. */
export const WITHOUT_UDEV = `devices { obtain_device_list_from_udev = 0 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 }`;

/** Starts dlm_controld with the manual's dlm.conf. Its log is `nI.dlm`, and its pid is in /run/dlm.pid. */
export async function startDlm(machines: Machines, id: number): Promise<void> {
  await machines.launch(
    id,
    `echo 'fence_all dlm_chorale' > /etc/dlm/dlm.conf
    dlm_controld -D >> /mnt/share/n${id}.dlm 2>&1 &
    echo $! > /run/dlm.pid`,
    `n${id}.dlm`,
    /run protocol from nodeid/,
  );
}

/** Configures Debian's LVM for lvmlockd, and starts that. */
export const START_LVMLOCKD = `printf '%s\\n' 'global { use_lvmlockd = 1 }' '${WITHOUT_UDEV}' > /etc/lvm/lvm.conf
  lvmlockd -g dlm
  until [ -S /run/lvm/lvmlockd.socket ]; do sleep 1; done`;
