import { statSync } from 'node:fs';
import type { Server } from 'node:https';
import { messageOf } from '../../../../base/errors.js';
import type { HttpTlsConfig } from '../../../config/model.js';
import type { ThreadLogLine } from '../http-service.js';
import { readTls } from '../secrets.js';

/** Reloads the certificate files when they change, until the server closes. */
export function followCertificates(
  config: HttpTlsConfig,
  server: Server,
  log: (line: ThreadLogLine) => void,
  everyMs: number,
): void {
  let seen = timesOf(config);
  const poll = (): void => {
    const times = timesOf(config);
    if (times === seen) return;
    seen = times;
    try {
      server.setSecureContext({ ...readTls(config) });
      log({ severity: 'info', text: `HTTPS has a new certificate from ${config.certFile}` });
    } catch (error) {
      // The matching file may not be written yet; its change triggers another reload.
      const text = `HTTPS keeps its old certificate: ${messageOf(error)}; repair ${config.certFile} and its key`;
      log({ severity: 'error', text });
    }
  };
  const timer = setInterval(poll, everyMs).unref();
  server.once('close', () => clearInterval(timer));
}

/** The result changes whenever one of the files is modified. */
function timesOf({ certFile, keyFile, caFile = certFile }: HttpTlsConfig): string {
  return [certFile, keyFile, caFile].map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs).join();
}
