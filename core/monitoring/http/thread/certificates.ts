import { statSync } from 'node:fs';
import type { Server } from 'node:https';
import { messageOf } from '../../../base/errors.js';
import type { HttpTlsConfig } from '../../../config/model.js';
import type { ThreadNews } from '../http-service.js';
import { readTls } from '../secrets.js';

/** Reloads the certificate files when they change, until the server closes. */
export function followCertificates(
  config: HttpTlsConfig,
  server: Server,
  say: (news: ThreadNews) => void,
  everyMs: number,
): void {
  let seen = timesOf(config);
  const look = (): void => {
    const times = timesOf(config);
    if (times === seen) return;
    seen = times;
    try {
      server.setSecureContext({ ...readTls(config) });
      say({ severity: 'info', text: `HTTPS has a new certificate from ${config.certFile}` });
    } catch (error) {
      // The matching file may not be written yet; its change triggers another reload.
      const text = `HTTPS keeps its old certificate: ${messageOf(error)}; mend ${config.certFile} and its key`;
      say({ severity: 'error', text });
    }
  };
  const timer = setInterval(look, everyMs).unref();
  server.once('close', () => clearInterval(timer));
}

/** The result changes whenever one of the files is modified. */
function timesOf({ certFile, keyFile, caFile = certFile }: HttpTlsConfig): string {
  return [certFile, keyFile, caFile].map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs).join();
}
