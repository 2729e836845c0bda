/** Asks several nodes at once, for views that must stay usable while a node is down. */
import { clearTimeout, setTimeout } from '../../platform/timers.js';
import { CommandError } from '../../server/network/link.js';
import type { Master } from '../connections.js';
import { HttpError } from '../http.js';

/** The session's other requests wait meanwhile. */
const TIMEOUT_MS = 2000;

/** @returns the answers, and a message for each node that gave none @throws outside a cluster */
export async function askEachNode<T>(
  nodes: readonly Master[],
  ask: (node: Master) => Promise<T>,
): Promise<{ answers: T[]; problems: string[] }> {
  const answers: T[] = [];
  const problems: string[] = [];
  const one = (node: Master) =>
    new Promise<T>((resolve, reject) => {
      const onTimeout = () =>
        reject(new HttpError(504, `Node ${node.address || 'localhost'} does not answer.`));
      const timer = setTimeout(onTimeout, TIMEOUT_MS).unref();
      ask(node)
        .then(resolve, reject)
        .finally(() => clearTimeout(timer));
    });
  for (const [i, result] of (await Promise.allSettled(nodes.map(one))).entries()) {
    const { address } = nodes[i]!;
    if (result.status === 'fulfilled') answers.push(result.value);
    else if (address === '' || result.reason.code === 'NOAUTH') throw result.reason;
    else if (result.reason instanceof CommandError)
      problems.push(`Node ${address}: ${result.reason.message}`);
    else problems.push(result.reason.message);
  }
  return { answers, problems };
}
