import { TurnScheduler } from '../../../core/host/turns/scheduler.js';

/** Makes each turn of waiting work take virtual time, so that a backlog outlasts a membership change. The result undoes that. */
export function slowTurns(ms: number): () => void {
  const { prototype } = TurnScheduler;
  const request = prototype['requestTurn'];
  prototype['requestTurn'] = function (this: TurnScheduler): void {
    const wasDue = this['timer']?.running === true;
    request.call(this);
    if (!wasDue && this['timer']!.running) this['timer']!.start(ms);
  };
  return () => void (prototype['requestTurn'] = request);
}
