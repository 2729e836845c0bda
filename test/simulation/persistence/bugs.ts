/** Planted bugs that the simulation must detect. */
import type { Bug } from '../scenario.js';

/** How long after the replies the AOF is written, in ms. */
const LATE_MS = 1;

export const persistenceBugs: Readonly<Record<string, Bug>> = {
  /** Replies are sent before the AOF is written. */
  replyBeforeFile({ server: { clock, turn } }) {
    const { beforeSleep } = turn;
    turn.beforeSleep = () => {
      turn.send(Number.POSITIVE_INFINITY);
      clock.setTimer(beforeSleep, LATE_MS);
    };
  },

  /** The directory is not fsynced after a file is created or renamed. */
  noFolderSync({ disk }) {
    disk.syncFolder = () => {};
    disk.syncFolderLater = (_path, done) => done(null);
  },

  /** A finished fsync also counts for the writes that were made while it ran. */
  syncCoversLater({ server: { appendOnly, propagation } }) {
    const { writer } = appendOnly.file;
    const noteSync = writer['noteSync'].bind(writer);
    writer['noteSync'] = (error) => noteSync(error, propagation.sequence);
  },

  /** A file is still trusted after a failed fsync. */
  trustsFailedSync({ server: { appendOnly } }) {
    appendOnly.file.writer['failSync'] = () => {};
  },

  /** A shutdown reports success whatever the state of the AOF. */
  stopsRegardless({ server: { persistence } }) {
    persistence.keeper.secureAof = async () => true;
    persistence.finish = () => true;
  },

  /** fsync reports success but does nothing. */
  noSync({ disk }) {
    disk.sync = () => {};
    disk.syncLater = (_fd, done) => done(null);
  },
};
