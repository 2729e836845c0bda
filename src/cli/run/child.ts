/**
 * Runs the command of `respd run` on this process's terminal, and passes signals on to it.
 *
 * A signal for the whole process group, such as Ctrl-C, has reached the command already, and a second one would make
 * many programs skip their cleanup. Node.js does not reveal how a signal was addressed. So an idle shell waits
 * in the same group as a witness. A signal that it did not get is passed on to the command. One
 * that it got goes only to a group that the command has formed for itself, as `timeout` does.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { isatty } from 'node:tty';
import { spawn as crossSpawn } from 'cross-spawn';
import { inheritedStdio } from '../../platform/inherited-stdio.js';
import { onDemand } from '../../platform/on-demand.js';
import { systemErrorText } from '../../text/system-error.js';
import { say } from './say.js';
import type { Workers } from './workers.js';

const IS_WINDOWS = process.platform === 'win32';
const SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS
  ? ['SIGINT', 'SIGTERM', 'SIGBREAK']
  : ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'];
/** The exit statuses of a shell. */
const Status = { NotExecutable: 126, NotFound: 127, Signaled: 128 } as const;

/** An exit status, or the signal that ended a process. */
export type Outcome = number | NodeJS.Signals;

const received = new Set<unknown>();

/** Whether a signal has asked this process to end since `runChild` was called. */
export function wasSignaled(): boolean {
  return SIGNALS.some((signal) => received.has(signal) && !signal.startsWith('SIGUSR'));
}

/** @param prefix the arguments before the command, for a hint if the command cannot start */
export async function runChild(
  [program, ...args]: readonly string[],
  workers: Workers,
  prefix: readonly string[],
): Promise<Outcome> {
  let child: ChildProcess | undefined;
  let askWitness = startWitness();
  for (const signal of SIGNALS) {
    process.on(signal, async () => {
      received.add(signal);
      if (child === undefined) return;
      const answer = askWitness();
      askWitness = startWitness();
      // Without a witness, SIGINT is taken to come from the terminal, if there is one.
      const seen = await answer;
      const isForGroup =
        seen === undefined ? signal === 'SIGINT' && (IS_WINDOWS || isatty(0)) : seen === signal;
      if (child?.pid === undefined || (isForGroup && IS_WINDOWS)) return;
      try {
        process.kill(isForGroup ? -child.pid : child.pid, signal);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH')
          say(`Cannot signal ${program}: ${systemErrorText(error)}`);
      }
    });
  }
  // Node.js makes a pipe non-blocking at the first use of its stream, which any worker, warning or
  // closed socket causes. That must happen now, because `spawn` makes the pipe blocking again.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  try {
    // On Windows, `npm` and many other commands are batch files, which need cmd.exe and its quoting.
    const start = IS_WINDOWS ? onDemand(crossSpawn) : spawn;
    child = start(program!, args, { stdio: inheritedStdio(), env: workers.environment });
    if (child.pid !== undefined) workers.onCommandStarted(child.pid);
    const [code, signal] = await once(child, 'exit');
    return signal ?? code;
  } catch (error) {
    say(`Cannot run ${program}: ${systemErrorText(error)}`);
    const { commandHint } = await import('./command-hints.js');
    const advice = commandHint([program!, ...args], prefix);
    if (advice !== undefined) say(advice);
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? Status.NotFound : Status.NotExecutable;
  } finally {
    child = undefined;
    // The command's exit may be reported before the signal that has caused it.
    received.add(await askWitness());
  }
}

/** @returns a function that ends the witness and gives its signal; undefined without a shell */
function startWitness(): () => Promise<NodeJS.Signals | null | undefined> {
  const witness = spawn('/bin/sh', ['-c', 'ulimit -c 0; exec cat'], {
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const ended = new Promise<NodeJS.Signals | null | undefined>((resolve) => {
    witness.on('exit', (_code, signal) => resolve(signal));
    witness.on('error', () => resolve(undefined));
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
