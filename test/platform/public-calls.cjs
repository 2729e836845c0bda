/** Preloaded into a server: prints each call of the public API that a fast path should avoid. */
const { subscribe } = require('node:diagnostics_channel');
const { writeSync } = require('node:fs');
const { Socket } = require('node:net');
const zlib = require('node:zlib');

const report = (call) => writeSync(1, `public: ${call}\n`);
const textOf = (value) => (value instanceof Uint8Array ? Buffer.from(value).toString() : '');

/** Reports the calls whose argument or result has a marker such as `<tcp>`. */
function spy(owner, name) {
  const original = owner[name];
  owner[name] = function (...args) {
    const result = original.apply(this, args);
    const marker = /<(tcp|unix|tls|master|value)>/.exec(textOf(args[0]) + textOf(result));
    if (marker) report(`${name} ${marker[1]}`);
    return result;
  };
}

spy(Socket.prototype, 'push');
spy(Socket.prototype, 'write');
spy(zlib, 'deflateRawSync');
spy(zlib, 'inflateRawSync');
subscribe('net.server.socket', ({ socket }) => {
  if (String(socket.localPort) === process.env.PLAIN_PORT) report('accept tcp');
});
