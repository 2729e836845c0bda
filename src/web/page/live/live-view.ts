/**
 * The part that the Monitor and Pub/Sub tabs share: the controls, the status and the list of events.
 * The stream ends when the view is left, or when the browser tab has been hidden for a minute.
 */
import type { Batch, StreamRequest } from '../../contract/live.js';
import type { EventOf, RequestOf, StreamRoute } from '../../contract/routes.js';
import { ApiError, ask, bar, el, input, type Viewer } from '../dom.js';
import { EventList, KEPT_EVENTS } from './event-list.js';
import { readStream } from './stream.js';

const HIDDEN_MS = 60_000;
const FILTER_DELAY_MS = 300;
const TIME = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  fractionalSecondDigits: 3,
  hourCycle: 'h23',
});

export interface Kind<R extends StreamRoute> {
  /** The route, and the list's CSS class. */
  name: R;
  /** The events, in the plural. */
  noun: string;
  /** Shown until the stream is started. */
  hint: string;
  /** The columns after the time. */
  columns: string[];
  cells: (event: EventOf<R>) => (Node | string)[];
}

export class LiveView<R extends StreamRoute> {
  list = new EventList();
  /** The running stream. */
  stream: AbortController | undefined = undefined;
  /** The request of the last stream. */
  body: RequestOf<R> = {};
  isConnecting = false;
  received = 0;
  dropped = 0;
  /** The filter is applied by the server, so that a flood cannot crowd out a rare match. */
  filter = input({ type: 'search', maxLength: 256, placeholder: 'Words that must all occur' });
  startButton = el('button', { type: 'button' });
  pauseButton = el('button', { type: 'button' });
  state = el('b', { role: 'status' });
  counts = el('span');
  losses = el('span', { class: 'error' });
  problems = el('p', { class: 'error', role: 'alert' });
  empty = el('p', { class: 'empty' });

  /** @param request the body that starts a stream */
  constructor(
    readonly viewer: Viewer,
    readonly kind: Kind<R>,
    readonly request: () => RequestOf<R>,
  ) {
    this.startButton.onclick = () => (this.stream ? this.stop() : this.start());
    this.pauseButton.onclick = () => {
      this.list.pause(this.list.held === undefined);
      this.refresh();
    };
    let typing = 0;
    this.filter.addEventListener('input', () => {
      clearTimeout(typing);
      typing = setTimeout(() => this.applyFilter(), FILTER_DELAY_MS);
    });
    this.stopWhenUnseen();
    this.refresh();
  }

  /** The controls and the list. */
  render() {
    const { columns, name, noun } = this.kind;
    const titles = ['Time', ...columns].map((title) => el('span', { role: 'columnheader' }, title));
    const head = el('div', { role: 'row', class: 'event titles' }, ...titles);
    const controls = bar(
      () => (this.stream ? this.applyFilter() : this.start()),
      this.startButton,
      this.pauseButton,
      el('button', { type: 'button', onclick: () => this.clear() }, 'Clear'),
      el('label', { class: 'wide' }, 'Filter', this.filter),
    );
    const events = { role: 'table', class: `events ${name}`, 'aria-label': noun, tabIndex: 0 };
    return el(
      'section',
      { class: 'panel live' },
      controls,
      el('p', { class: 'live-state' }, this.state, this.counts, this.losses),
      this.problems,
      el('div', events, head, this.list.rows),
      this.empty,
    );
  }

  /** Starts a stream in place of the running one. */
  async start(body = this.request()) {
    const { failed, signal: left } = this.viewer;
    if (left.aborted) return;
    this.stop();
    const stream = new AbortController();
    const filter = this.filter.value.trim();
    Object.assign(this, { stream, body, isConnecting: true });
    this.list.setFilter(filter);
    this.refresh();
    let dropped = 0;
    const onBatch = (batch: Batch<EventOf<R>>) => {
      this.dropped += batch.dropped - dropped;
      dropped = batch.dropped;
      this.receive(batch, filter);
    };
    try {
      // The session may have expired while the tab was idle.
      await ask('session');
      const reason = await readStream(
        this.kind.name,
        { ...body, ...({ filter } satisfies StreamRequest) },
        stream.signal,
        onBatch,
      );
      if (stream.signal.aborted) return;
      this.stop(reason);
      const session = await ask('session').catch(() => undefined);
      if (session?.needsLogin) failed(new ApiError(401, reason));
    } catch (error) {
      if (stream.signal.aborted) return;
      this.stop(error instanceof Error ? error.message : String(error));
      if (error instanceof ApiError && error.status === 401) failed(error);
    }
  }

  stop(reason = '') {
    this.stream?.abort();
    this.stream = undefined;
    this.problems.textContent = reason;
    this.refresh();
  }

  clear() {
    this.list.clear();
    this.received = 0;
    this.dropped = 0;
    this.refresh();
  }

  applyFilter() {
    const filter = this.filter.value.trim();
    if (filter === this.list.filter) return;
    if (this.stream) {
      this.list.add([noteEntry('The stream was restarted with a new filter.')]);
      this.start(this.body);
    } else {
      this.list.setFilter(filter);
      this.refresh();
    }
  }

  receive({ events, isConnecting, problems }: Batch<EventOf<R>>, filter: string) {
    const entries = events.map((event) => {
      if ('note' in event) return noteEntry(event.note);
      this.received++;
      return { filter, render: () => row([TIME.format(event.time), ...this.kind.cells(event)]) };
    });
    this.list.add(entries);
    this.isConnecting = isConnecting;
    const missing = problems.length > 0 ? [`Some ${this.kind.noun} are missing.`] : [];
    setText(this.problems, [...missing, ...problems].join('\n'));
    this.refresh();
  }

  refresh() {
    const { kind, list, received, stream } = this;
    const running = list.held ? 'Paused' : 'Running';
    const dropped = this.dropped + list.dropped;
    const kept = received > KEPT_EVENTS ? `, the last ${KEPT_EVENTS.toLocaleString()} kept` : '';
    setText(this.state, !stream ? 'Stopped' : this.isConnecting ? 'Connecting…' : running);
    setText(this.startButton, stream ? 'Stop' : 'Start');
    setText(this.pauseButton, list.held ? 'Resume' : 'Pause');
    this.pauseButton.toggleAttribute('disabled', !stream && !list.held);
    setText(this.counts, received > 0 ? `${received.toLocaleString()} received${kept}` : '');
    setText(
      this.losses,
      dropped > 0 ? `${dropped.toLocaleString()} dropped: narrow the filter` : '',
    );
    const waiting = stream ? `Waiting for ${kind.noun}…` : kind.hint;
    setText(
      this.empty,
      list.filter && list.entries.length > 0 ? `No ${kind.noun} match.` : waiting,
    );
    this.empty.hidden = list.rows.hasChildNodes();
  }

  stopWhenUnseen() {
    const { signal } = this.viewer;
    const stop = () => this.stream && this.stop('Stopped because the browser tab was hidden.');
    let timer = 0;
    const onVisibility = () => {
      clearTimeout(timer);
      if (document.hidden) timer = setTimeout(stop, HIDDEN_MS);
    };
    document.addEventListener('visibilitychange', onVisibility, { signal });
    // No timer runs in a frozen page.
    document.addEventListener('freeze', stop, { signal });
    window.addEventListener('pagehide', stop, { signal });
    signal.addEventListener('abort', () => this.stop());
  }
}

/**
 * A value, followed by a note if the server has truncated it.
 * @param size of the whole value, if it is truncated
 */
export function withCutNote(shown: Node, size: string | false) {
  return el(
    'span',
    { class: 'payload' },
    shown,
    size && el('small', { class: 'note' }, `… truncated (${size})`),
  );
}

function row(cells: (Node | string)[], kind = '') {
  const children = cells.map((cell) => el('span', { role: 'cell' }, cell));
  return el('div', { role: 'row', class: `event ${kind}` }, ...children);
}

function noteEntry(note: string) {
  return { render: () => row([note], 'gap') };
}

/** Leaves unchanged text alone, which a screen reader would otherwise announce again. */
function setText(element: HTMLElement, text: string) {
  if (element.textContent !== text) element.textContent = text;
}
