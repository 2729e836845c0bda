/**
 * Protection against cross-protocol scripting, like Redis's securityWarningCommand.
 *
 * A web page can make a browser send an HTTP request to any local port. A Redis server continues
 * after an unknown command, so the lines of the request body would run as commands. Every such
 * request starts with `POST` or has a `Host:` header before its body, so a client that sends either
 * is disconnected.
 */

import { LogThrottle } from '../../platform/log-throttle.js';
import type { Args } from '../../resp/args.js';
import { type ClientApi, ClientFlag } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Log } from '../api/log.js';

/** Command names that only an HTTP client sends. */
const HTTP_WORDS = ['post', 'host:'];

/** Whether an unknown command is a line of an HTTP request. */
export function isHttp(args: Args): boolean {
  const length = args.len(0);
  return (length === 4 || length === 5) && HTTP_WORDS.includes(args.text(0).toLowerCase());
}

export class CrossProtocolGuard {
  /** Keeps an attacker from filling the disk with warnings. */
  private readonly throttle: LogThrottle;

  constructor(
    clock: Clock,
    private readonly log: Log,
  ) {
    this.throttle = new LogThrottle(() => clock.monotonicNow());
  }

  /** Closes the connection at the end of this turn, without a reply. */
  refuse(client: ClientApi): void {
    if (this.throttle.allows()) {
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
