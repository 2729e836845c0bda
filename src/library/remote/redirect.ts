/** Redirects this thread's connections to Redis's default address to the server of the test setup. */
import { redirectConnections, type Target } from '../../platform/connect-hooks.js';
import { addressOf, DEFAULT_PORT, isLocalHost } from '../environment.js';
import { currentDescriptor } from './descriptor.js';

export function redirectDefaultAddress(): void {
  redirectConnections((target) => {
    if (!isDefault(target)) return undefined;
    // Without a setup this throws, so that a test never reaches a real Redis by mistake.
    return { ...target, port: undefined, ...addressOf(currentDescriptor().url) };
  });
}

function isDefault({ host, port, path }: Target): boolean {
  return !path && Number(port) === DEFAULT_PORT && isLocalHost(String(host || 'localhost'));
}
