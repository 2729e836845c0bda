/**
 * Preloaded into processes whose clients have no address. It lies below `respd/redirect`, and fails each
 * connection that is still aimed at port 6379, so that a broken redirect cannot reach a developer's own Redis.
 */
const { Socket } = require('node:net');

const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  const [target] = args.flat();
  // As an event, like any failure to connect, because `respd run` probes the port if no client has come.
  if (Number(target?.port ?? target) === 6379)
    return this.destroy(new Error('Port 6379 was not redirected.'));
  return connect.apply(this, args);
};
Socket.hasPortGuard = true;
