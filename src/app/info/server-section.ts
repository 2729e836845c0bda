/** INFO server: versions, uptime and listeners. */
import os from 'node:os';
import { isAmong } from '../../server/config/server-versions.js';
import type { ListenerFacts } from '../../server/network/listeners.js';
import type { InfoContext, InfoSection } from './context.js';

/** 16 hexadecimal digits that stay the same for a version. */
const REDIS_BUILD_ID = '7265737064070206';
const OS = `${os.type()} ${os.release()} ${os.machine()}`;
const DAY_SECONDS = 24 * 3600;
/** The fixed number of each kind of listener in `listenerN`. */
const LISTENER_NUMBERS = { tcp: 0, unix: 1, tls: 2 } as const;
/** The I/O multiplexing API that libuv uses on each platform. */
const POLLING: Partial<Record<NodeJS.Platform, string>> = {
  linux: 'epoll',
  darwin: 'kqueue',
  freebsd: 'kqueue',
  openbsd: 'kqueue',
  sunos: 'evport',
  win32: 'iocp',
};

export const serverSection: InfoSection = {
  name: 'server',
  shown: 'default',
  write(out, context): void {
    const { clock, config, identity, keyspace } = context;
    const now = clock.monotonicNow();
    const uptime = Math.floor((now - identity.startedMs) / 1000);
    const { emulate } = config.values;
    const isValkey = emulate?.product === 'valkey';
    out.add('redis_version', config.redisVersion);
    if (isValkey) {
      out.add('server_name', emulate.product);
      out.add('valkey_version', emulate.version);
      out.add('valkey_release_stage', 'ga');
    }
    out.add('redis_git_sha1', '00000000');
    out.add('redis_git_dirty', 0);
    out.add('redis_build_id', REDIS_BUILD_ID);
    out.add(emulate && isAmong(emulate, 'valkey 8.0') ? 'server_mode' : 'redis_mode', context.mode);
    out.add('os', OS);
    out.add('arch_bits', process.arch === 'arm' || process.arch === 'ia32' ? 32 : 64);
    out.add('monotonic_clock', 'POSIX clock_gettime');
    out.add('multiplexing_api', POLLING[process.platform] ?? 'poll');
    out.add('atomicvar_api', 'none');
    out.add('gcc_version', '0.0.0');
    out.add('process_id', process.pid);
    out.add('process_supervised', identity.supervised);
    out.add('run_id', identity.runId);
    out.add('tcp_port', portOf(context));
    out.add('server_time_usec', clock.unixMicros());
    out.add('uptime_in_seconds', uptime);
    out.add('uptime_in_days', Math.floor(uptime / DAY_SECONDS));
    out.add('hz', config.values.hz);
    out.add('configured_hz', config.values.hz);
    out.add('lru_clock', keyspace.databases[0]!.clock);
    out.add('executable', identity.executable);
    out.add('config_file', identity.configFile);
    out.add('io_threads_active', context.stats.hasIoThreads ? 1 : 0);
    const zone = config.values['availability-zone'];
    if (zone !== '') out.add('availability_zone', zone);
    const endMs = context.shutdownAtMs();
    if (endMs !== undefined) out.add('shutdown_in_milliseconds', Math.max(0, endMs - now));
    for (const listener of context.listeners()) {
      out.add(`listener${LISTENER_NUMBERS[listener.kind]}`, describe(listener));
    }
  },
};

function portOf(context: InfoContext): number {
  const listeners = context.listeners();
  const tcp = listeners.find((l) => l.kind === 'tcp') ?? listeners.find((l) => l.kind === 'tls');
  return tcp?.port ?? 0;
}

/** `name=tcp,bind=127.0.0.1,bind=-::1,port=6379` */
function describe(listener: ListenerFacts): string {
  const parts = [`name=${listener.kind}`, ...listener.addresses.map((a) => `bind=${a}`)];
  if (listener.port !== 0) parts.push(`port=${listener.port}`);
  return parts.join(',');
}
