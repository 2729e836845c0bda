/** Runs inside respd: passes what profile.mjs asks on to V8's profiler. No port is opened. */
import { Session } from 'node:inspector';

// Processes that respd starts are not profiled.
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
