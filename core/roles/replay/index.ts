/** The modules that `chorale replay` takes from the daemon's bundle. */
export { recordedInputs } from '../../daemon/recorder/recorded-inputs.js';
export { RecordingError, readRecording } from '../../daemon/recorder/recording.js';
export { recordedLog } from './recorded-log.js';
export { ReplayedDaemon } from './replayed-daemon.js';
export { onUncaughtError } from '../../host/loading/stray-errors.js';
