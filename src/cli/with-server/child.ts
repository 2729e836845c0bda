/**
 * Runs the command of `respd run` on this process's terminal, and passes signals on to it.
 *
 * A signal for the whole process group, such as Ctrl-C, has reached the command already, and a second one would make
 * many programs skip their cleanup. Node.js does not reveal how a signal was addressed. So an idle shell waits
 * in the same group as a witness, and a signal is passed on only if the witness did not get it.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import crossSpawn from 'cross-spawn';
import { onDemand } from '../../platform/on-demand.js';
import { systemErrorText } from '../../text/system-error.js';

const IS_WINDOWS = process.platform === 'win32';
const SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS
  ? ['SIGINT', 'SIGTERM', 'SIGBREAK']
  : ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'];
/** The exit statuses of a shell. */
const Status = { NotExecutable: 126, NotFound: 127, Signaled: 128 } as const;

/** An exit status, or the signal that ended a process. */
export type Outcome = number | NodeJS.Signals;

export function runChild([program, ...args]: readonly string[]): Promise<Outcome> {
  let askWitness = startWitness();
  for (const signal of SIGNALS) {
    process.on(signal, async () => {
      const answer = askWitness();
      askWitness = startWitness();
      if ((await answer) !== signal) child.kill(signal);
    });
  }
  // On Windows, `npm` and many other commands are batch files, which need cmd.exe and its quoting.
  const child = (IS_WINDOWS ? onDemand(crossSpawn) : spawn)(program!, args, { stdio: 'inherit' });
  return new Promise((resolve) => {
    child.on('exit', (code, signal) => resolve(signal ?? code!));
    child.on('error', (error: NodeJS.ErrnoException) => {
      const isSignal = error.syscall === 'kill';
      process.stderr.write(
        `respd run: cannot ${isSignal ? 'signal' : 'run'} ${program}: ${systemErrorText(error)}\n`,
      );
      if (!isSignal) resolve(error.code === 'ENOENT' ? Status.NotFound : Status.NotExecutable);
    });
  });
}

/** @returns a function that ends the witness, and resolves to the signal that it got, if any */
function startWitness(): () => Promise<NodeJS.Signals | null> {
  const witness = spawn('/bin/sh', ['-c', 'ulimit -c 0; exec cat'], {
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const ended = new Promise<NodeJS.Signals | null>((resolve) => {
    witness.on('exit', (_code, signal) => resolve(signal));
    // Without a shell, SIGINT is taken to come from the terminal, if there is one.
    witness.on('error', () => resolve(IS_WINDOWS || isatty(0) ? 'SIGINT' : null));
  });
  return () => {
    witness.stdin?.destroy();
    return ended;
  };
}

/** Ends this process as the command has ended. A shell stops a script only if a command has died of SIGINT. */
export function exitLike(outcome: Outcome): never {
  if (typeof outcome === 'number') process.exit(outcome);
  if (!IS_WINDOWS && ['SIGINT', 'SIGTERM', 'SIGHUP'].includes(outcome)) {
    process.removeAllListeners(outcome);
    process.on('exit', () => process.kill(process.pid, outcome));
  }
  process.exit(Status.Signaled + constants.signals[outcome]);
}
