/**
 * Preloaded into respd: forwards IPC requests from profile.mjs to V8's profiler, without opening an
 * inspector port.
 */
import { Session } from 'node:inspector';

// Do not profile respd's child processes.
delete process.env.NODE_OPTIONS;

const session = new Session();
session.connect();
process.on('message', (/** @type {{ method: string, params?: object }} */ { method, params }) => {
  session.post(method, params, (error, result) => {
    if (error) throw error;
    process.send?.({ ...result, cpu: process.cpuUsage() });
  });
});
process.channel?.unref();
