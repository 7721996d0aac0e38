import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const HMC_PASSWORD = 'hmc-secret';

/**
 * Writes a program that fence_lpar runs in place of ssh, and that answers as an HMC of version 3. `NAME.state` has a partition's state.
 * Switching it off kills the processes in `NAME.pids`, and is noted in `journal`. While `broken` exists, nobody can log in.
 */
export function writeMockHmc(directory: string, partitions: readonly string[]): string {
  const script = `#!/bin/sh
cd ${directory}
printf 'Password: '
read -r password
[ "$password" = ${HMC_PASSWORD} ] && [ ! -e broken ] || exit 255
while printf 'hscroot@hmc:~> ' && read -r line; do
  set -- $line
  case $line in
  'lssyscfg -r lpar -m rack -n '*' -F name,state') echo "$7,$(cat $7.state)," ;;
  'chsysstate -o on -r lpar -m rack -n '*) echo Running >$9.state ;;
  'chsysstate -o off -r lpar -m rack -n '*)
    [ ! -e $9.pids ] || kill -KILL $(cat $9.pids)
    rm -f $9.pids
    echo "off $9" >>journal
    echo 'Not Activated' >$9.state ;;
  'query_partition_names -m rack') printf '%s\\n' Name ---- ${partitions.join(' ')} ;;
  quit*) exit ;;
  *) echo 'HSCL350B invalid command' ;;
  esac
done
`;
  for (const name of partitions) writeFileSync(join(directory, `${name}.state`), 'Running\n');
  const path = join(directory, 'hmc');
  writeFileSync(path, script, { mode: 0o755 });
  return path;
}
