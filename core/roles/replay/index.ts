/** The modules that `chorale replay` takes from the daemon's bundle. */
export { recordedInputs } from '../../recorder/recorded-inputs.js';
export { RecordingError, readRecording } from '../../recorder/recording.js';
export { recordedLog } from './recorded-log.js';
export { ReplayedDaemon } from './replayed-daemon.js';
export { onUncaughtError } from '../../host/stray-errors.js';
