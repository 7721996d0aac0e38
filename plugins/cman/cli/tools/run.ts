import { messageOf } from 'chorale/sdk/cli';
import { clustat } from './clustat.js';
import { clusvcadm } from './clusvcadm.js';
import { cmanTool } from './cman-tool.js';
import { fenceNode } from './fence-node.js';
import { fenceTool } from './fence-tool.js';
import { optionLines, parseOptions } from './options.js';
import { ToolError, causeLine, linesOf, type Tool, type ToolContext } from './tool.js';

const TOOLS = { clustat, clusvcadm, cman_tool: cmanTool, fence_node: fenceNode, fence_tool: fenceTool };

export type ToolName = keyof typeof TOOLS;

/** Runs one of the suite's commands, and resolves to its exit code. */
export async function runTool(name: ToolName, args: readonly string[], context: ToolContext): Promise<number> {
  const tool: Tool = TOOLS[name];
  const [synopsis, ...details] = tool.usage;
  const help = linesOf([`usage: ${name} ${synopsis}`, ...details, '', 'Options:', ...optionLines(tool.options)]);
  const parsed = parseOptions(args, tool.options);
  if (typeof parsed === 'string') {
    context.err(`${name}: ${parsed}\n`);
    if (tool.refuse !== undefined) return tool.refuse(help, context);
    context.err("Please use '-h' for usage.\n");
    return 1;
  }
  try {
    // The originals return negative numbers too, of which an exit code keeps the low byte.
    return (await tool.run({ ...parsed, help }, context)) & 0xff;
  } catch (error) {
    const { message, cause, exitCode } =
      error instanceof ToolError ? error : new ToolError(`${name}: ${messageOf(error)}`);
    context.err(`${message}\n${cause === undefined ? '' : causeLine(cause)}`);
    return exitCode;
  }
}
