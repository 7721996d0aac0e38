import { runTool, type ToolName } from '../../../../plugins/cman/cli/tools/run.js';

/** Runs a command line of the suite in this process. Standard error is without the lines of Chorale's causes. */
export async function typed(line: string, socket: string): Promise<[code: number, stdout: string, stderr: string]> {
  const [name, ...args] = line.split(' ') as [ToolName, ...string[]];
  let [stdout, stderr] = ['', ''];
  const code = await runTool(name, args, {
    out: (text) => void (stdout += text),
    err: (text) => void (stderr += text),
    daemon: { socket },
  });
  return [code, stdout, stderr.replace(/^chorale: .*\n/gm, '')];
}
