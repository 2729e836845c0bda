/** Finds ports for a new cluster, by listening on each one for a moment as its node would. */
import { BUS_PORT_OFFSET } from '../../server/api/cluster/cluster.js';
import { silentLog } from '../../server/log/silent-log.js';
import { PortListener } from '../../server/network/listeners.js';
import type { ListenError } from '../../server/startup-errors.js';
import { UsageError } from '../usage-error.js';

const MAX_PORTS_TRIED = 1000;

/**
 * The first of `count` consecutive ports, at `from` or above, that are free and have free bus ports.
 * @param report receives a message if that is not `from`
 * @throws UsageError
 */
export async function firstFreePort(
  from: number,
  count: number,
  bind: readonly string[],
  report: (message: string) => void,
): Promise<number> {
  let first = from;
  let firstInUse: number | undefined;
  for (let port = from; port < first + count; port++) {
    if (port === from + MAX_PORTS_TRIED)
      throw new UsageError(
        `No ${count} consecutive ports from ${from} to ${port - 1} are free. Set --port.`,
      );
    for (const needed of [port, port + BUS_PORT_OFFSET]) {
      if (!(await isInUse(bind, needed))) continue;
      firstInUse ??= needed;
      first = port + 1;
    }
  }
  if (firstInUse !== undefined)
    report(
      `Port ${firstInUse} is in use, so the cluster starts at port ${first}. To choose a port, set --port.`,
    );
  return first;
}

async function isInUse(bind: readonly string[], port: number): Promise<boolean> {
  const listener = new PortListener({
    kind: 'tcp',
    log: silentLog,
    keepsProcess: true,
    onSocket: (socket) => socket.destroy(),
  });
  try {
    await listener.listen({ bind, port });
    await listener.close();
    return false;
  } catch (error) {
    // The node reports any other failure.
    return (error as ListenError).code === 'EADDRINUSE';
  }
}
