/**
 * Runs a scan of the keyspace, one request per slice, and shows its state: progress, a button to
 * stop and resume, and the reason if the result is partial.
 */
import type { Slice } from '../../contract/keys.js';
import { ApiError, el, type Viewer } from '../dom.js';

export type Owner = Pick<Viewer, 'failed' | 'signal'>;

interface Job<S extends Slice> {
  request: (cursor: string) => Promise<S>;
  add: (slice: S, isDone: boolean) => void;
  /** Shows the result so far. */
  draw?: () => void;
  /** The result so far, as a sentence. */
  summary: (isDone: boolean) => string;
  /** Offered after an error or a warning. */
  restart?: () => void;
}

/** A running scan redraws no more often than this, so that the result can be read and clicked. */
const REDRAW_MS = 500;

export class Scan<S extends Slice> {
  #text = el('span', { 'aria-live': 'polite' });
  #progress = el('progress', { 'aria-label': 'Scan progress' });
  #toggle = el('button', { type: 'button', onclick: () => this.stop() || this.#run() });
  #problem = el('span', { class: 'error', role: 'alert', hidden: true });
  #again = el('button', { type: 'button', hidden: true }, 'Scan again');
  element = el(
    'p',
    { class: 'scan note' },
    this.#text,
    this.#progress,
    this.#toggle,
    this.#problem,
    this.#again,
  );
  #cursor = '0';
  #hasResult = false;
  #scanned = 0;
  #total = 0;
  #drawnMs = Number.NEGATIVE_INFINITY;
  #isStopping = false;
  #isRunning = false;

  /** Starts the scan. */
  constructor(
    readonly owner: Owner,
    readonly job: Job<S>,
  ) {
    this.#again.onclick = () => job.restart?.();
    this.#run();
  }

  /**
   * Stops after the current slice.
   * @returns whether the scan was running
   */
  stop(): boolean {
    this.#isStopping = true;
    return this.#isRunning;
  }

  async #run() {
    const { job, owner } = this;
    this.#isRunning = true;
    this.#isStopping = false;
    try {
      while (!this.#isStopping) {
        this.#show('running');
        const slice = await job.request(this.#cursor);
        if (owner.signal.aborted) return;
        this.#hasResult = true;
        this.#cursor = slice.cursor;
        this.#scanned += slice.scanned;
        this.#total = slice.total ?? this.#total;
        job.add(slice, slice.cursor === '0');
        if (slice.cursor === '0') return this.#show('done', slice.warning);
      }
      this.#show('stopped');
    } catch (error) {
      if (owner.signal.aborted) return;
      if (error instanceof ApiError && error.status === 401) owner.failed(error);
      this.#show('failed', explain(error));
    } finally {
      this.#isRunning = false;
    }
  }

  #show(state: 'running' | 'stopped' | 'failed' | 'done', problem = '') {
    const mayDraw = state !== 'running' || performance.now() - this.#drawnMs >= REDRAW_MS;
    if (mayDraw && this.#hasResult) {
      this.job.draw?.();
      this.#drawnMs = performance.now();
    }
    const label = { running: 'Scanning: ', stopped: 'Stopped: ', failed: 'Incomplete: ', done: '' };
    this.#text.textContent = label[state] + this.job.summary(state === 'done');
    this.#text.hidden = state === 'failed' && !this.#hasResult;
    this.#text.ariaBusy = String(state === 'running');
    this.#toggle.textContent = state === 'running' ? 'Stop' : 'Resume';
    this.#toggle.hidden = state === 'done' || state === 'failed';
    this.#progress.hidden = this.#toggle.hidden;
    if (this.#total > 0)
      Object.assign(this.#progress, { value: Math.min(0.99, this.#scanned / this.#total) });
    this.#problem.textContent = problem;
    this.#problem.hidden = problem === '';
    this.#again.hidden = problem === '' || this.job.restart === undefined;
  }
}

function explain(error: unknown) {
  const message = error instanceof Error ? error.message : String(error);
  return /NOPERM .*'scan'/.test(message)
    ? `This user may not list keys, but can open one by its exact name. ${message}`
    : message;
}

/** Owns the work that a view replaces, such as its current search. */
export class Latest {
  #current = new AbortController();

  constructor(readonly parent: Owner) {}

  /**
   * Ends the previous work.
   * @returns the owner of the next
   */
  next(): Owner {
    this.end();
    this.#current = new AbortController();
    const { failed, signal } = this.parent;
    return { failed, signal: AbortSignal.any([signal, this.#current.signal]) };
  }

  end() {
    this.#current.abort();
  }
}
