import type { ProcessCommand } from '../../../core/base/processes.js';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import { EngineUser } from './engine-user.js';

/*
 * Stands in for a daemon that a test kills or confines: `process-owner.ts [SOCKET COMMAND]`. Without arguments it starts a program and
 * sends its pid. With a command in JSON it sends that command's output, and kills it by name when it receives a message.
 * A message that is a list of commands starts those instead.
 */
const [socket = `test-${process.pid}`, json] = process.argv.slice(2);
const helper = new ProcessHelper(socket);
const processes = new LocalProcesses(new EngineUser(), new EventPorts((_event, happen) => happen()), helper);
const command = json === undefined ? { program: 'sleep', arguments: ['1000'] } : (JSON.parse(json) as ProcessCommand);
processes.start({ ...command, name: 'one' }, (event) => {
  if (event.kind === 'started' && json === undefined) process.send!(event.pid);
  if (event.kind === 'output') process.send!(new TextDecoder().decode(event.bytes));
  if (event.kind === 'ended' && event.failure !== undefined) process.send!(event.failure);
});
process.on('message', (message) => {
  if (Array.isArray(message)) {
    for (const further of message as ProcessCommand[]) processes.start(further, () => undefined);
    setImmediate(() => process.send!('requested'));
    return;
  }
  processes.end(
    'one',
    () => process.send!('gone'),
    (reason) => process.send!(reason),
  );
});
