/**
 * A guard against cross-protocol scripting: a web page can have a browser send a request to any port
 * of the machine it runs on, and since a Redis server passes over lines that it doesn't know, the
 * lines of such a request's body would be run as commands. Every such request has a line that begins
 * with `POST` (or has `Host:` before its body), so a client that sends one of these is cut off.
 */
import type { Args } from '../../resp/args.js';
import { type ClientApi, ClientFlag } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Log } from '../api/log.js';
import { LogThrottle } from '../log-throttle.js';

/** First words of the lines that no client of ours sends. */
const HTTP_WORDS = ['post', 'host:'];

/** Whether a request, which names no command, is a line of HTTP. */
export function isHttp(args: Args): boolean {
  const length = args.len(0);
  return (length === 4 || length === 5) && HTTP_WORDS.includes(args.text(0).toLowerCase());
}

export class CrossProtocolGuard {
  /** Else the attack would be one on the disk. */
  private readonly throttle: LogThrottle;

  constructor(
    clock: Clock,
    private readonly log: Log,
  ) {
    this.throttle = new LogThrottle(() => clock.monotonicNow());
  }

  /** Ends the connection at the end of this turn, without a word. */
  refuse(client: ClientApi): void {
    if (this.throttle.allows('HTTP')) {
      const isUnix = (client.flags & ClientFlag.UnixSocket) !== 0;
      const from = isUnix ? '' : ` from ${client.addr.replace(/[[\]]/g, '')}`;
      this.log.warning(
        'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: ' +
          'commands to Redis. This is likely due to an attacker attempting to use Cross Protocol ' +
          `Scripting to compromise your Redis instance. Connection${from} aborted.`,
      );
    }
    client.flags |= ClientFlag.CloseAsap;
    client.close(true);
  }
}
