import { TrackEvent, type Icmap } from '../../services/cmap/index.js';

/** Actions that clients trigger by writing a key. */
export interface Triggers {
  /** Writes the node's state to the log. */
  dumpState(): void;
  /** Saves the blackbox data and logs the location of the flight recorder's file. */
  dumpFlightData(): void;
  /** Re-forms the ring. */
  reform(): void;
}

const DUMP_FLIGHT_DATA = 'runtime.blackbox.dump_flight_data';
const DUMP_STATE = 'runtime.blackbox.dump_state';
const FORCE_GATHER = 'runtime.force_gather';

/** Creates the trigger keys. As in Corosync, only `runtime.force_gather` is reset to `no`. */
export function publishTriggers(map: Icmap, triggers: Triggers): void {
  for (const key of [DUMP_FLIGHT_DATA, DUMP_STATE, FORCE_GATHER]) map.setString(key, 'no');
  map.track(DUMP_FLIGHT_DATA, TrackEvent.MODIFY, () => triggers.dumpFlightData());
  map.track(DUMP_STATE, TrackEvent.MODIFY, () => triggers.dumpState());
  map.track(FORCE_GATHER, TrackEvent.MODIFY, () => {
    if (map.string(FORCE_GATHER) === 'no') return;
    map.setString(FORCE_GATHER, 'no');
    triggers.reform();
  });
}
