import { TokenBucket } from '../../../../../daemon/monitoring/http/thread/rate-limiter.js';
import { ClusterError } from '../../../../../client/protocol/cluster-error.js';

const MAX_OPEN_REQUESTS = 256;
/** Of the bodies of open requests, and of answers that the caller has yet to read. */
const MAX_OPEN_BYTES = 64 * 1024 * 1024;

/** The limits of one grant, so that no caller can slow down the others or fill the node's memory. */
export class Quota {
  private readonly bucket: TokenBucket;
  private requests = 0;
  private bytes = 0;

  /** @param rate requests per second, and in a burst */
  constructor(private readonly rate: number) {
    this.bucket = new TokenBucket(rate, rate, performance.now());
  }

  /** Counts a request until `end`. Throws TOO_MANY_REQUESTS. */
  begin(bodyBytes: number): OpenRequest {
    if (this.requests >= MAX_OPEN_REQUESTS) throw tooMany(`${MAX_OPEN_REQUESTS} requests at a time`);
    this.checkRoom(bodyBytes);
    if (!this.bucket.take(performance.now()))
      throw tooMany(`${this.rate} requests per second (system.http_request_rate)`);
    let held = 0;
    const hold = (bytes: number): void => {
      this.bytes += bytes - held;
      held = bytes;
    };
    this.requests++;
    hold(bodyBytes);
    const end = (): void => {
      this.requests--;
      hold(0);
    };
    const reserve = (bytes: number): void => {
      if (bytes <= held) return;
      this.checkRoom(bytes - held);
      hold(bytes);
    };
    return { reserve, hold, end };
  }

  private checkRoom(bytes: number): void {
    if (this.bytes + bytes > MAX_OPEN_BYTES) throw tooMany('64 MiB of requests and answers at a time');
  }
}

export interface OpenRequest {
  /** The body has at least this many bytes. Throws TOO_MANY_REQUESTS. */
  reserve(bytes: number): void;
  /** The request now occupies this many bytes. */
  hold(bytes: number): void;
  end(): void;
}

function tooMany(limit: string): ClusterError {
  return new ClusterError('TOO_MANY_REQUESTS', `a token may have ${limit} on this node: try again in a second`);
}
