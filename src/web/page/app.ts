/** The entry point of the web UI: starts the session, and routes to a view by the URL hash. */

import type { SessionInfo, SessionReply } from '../contract/status.js';
import { clearHistory, showConsole } from './console.js';
import { ApiError, ask, byId, type Viewer } from './dom.js';
import { showKeys } from './keys/keys.js';
import { showMemory } from './keys/memory.js';
import { showTop } from './keys/top.js';
import { showMonitor } from './live/monitor.js';
import { showPubSub } from './live/pubsub.js';
import { setUpLogin, showLogin, showSession } from './login.js';
import { showSearch } from './search/search.js';
import { showClients } from './status/clients.js';
import { watchFindings } from './status/findings.js';
import { showNodes } from './status/nodes.js';
import { showOverview } from './status/overview.js';
import { showSlowLog } from './status/slow-log.js';
import { setUpTheme } from './theme.js';
import { hasDrafts } from './values/drafts.js';

const VIEWS: Record<string, (main: HTMLElement, viewer: Viewer) => void> = {
  overview: showOverview,
  keys: showKeys,
  search: showSearch,
  console: showConsole,
  memory: showMemory,
  top: showTop,
  monitor: showMonitor,
  pubsub: showPubSub,
  nodes: showNodes,
  slow: showSlowLog,
  clients: showClients,
};
/** The views that work on a Sentinel, which has no keys, slow log or MONITOR. */
const SENTINEL_VIEWS = ['overview', 'clients', 'console', 'pubsub'];

/** Undefined while a login is required. */
let session: SessionInfo | undefined;
/** The user of the last session, and the URL hash of a view that waits, hidden, for a new login. */
let lastUser: string | undefined;
let hiddenView: string | undefined;
let currentView = new AbortController();
let currentSession = new AbortController();

/** Ends the current view. Its element is replaced, so a late response cannot change the next view. */
function leave() {
  currentView.abort();
  currentView = new AbortController();
  byId('status').textContent = '';
  byId('main').replaceWith(byId('main').cloneNode());
  byId('main').hidden = false;
  hiddenView = undefined;
}

function route() {
  leave();
  if (session === undefined) return;
  const { mayWrite, mode } = session;
  const names = Object.keys(VIEWS).filter((name) =>
    mode === 'sentinel' ? SENTINEL_VIEWS.includes(name) : mode === 'cluster' || name !== 'nodes',
  );
  const name = names.find((one) => `#${one}` === location.hash.split('?')[0]) ?? 'overview';
  for (const link of byId('views').querySelectorAll('a')) {
    link.hidden = !names.includes(link.hash.slice(1));
    link.ariaCurrent = link.hash === `#${name}` ? 'page' : null;
  }
  byId('findings').hidden = name !== 'overview';
  byId('banner').hidden = name === 'overview';
  VIEWS[name]?.(byId('main'), { failed, mayWrite, mode, signal: currentView.signal });
}

function failed(error: unknown) {
  if (error instanceof ApiError && error.status === 401) enter(undefined);
  else byId('status').textContent = error instanceof Error ? error.message : String(error);
}

function enter(next: SessionInfo | undefined) {
  session = next;
  showSession(next);
  const isOtherUser = next !== undefined && next.user !== lastUser;
  lastUser = next?.user ?? lastUser;
  if (isOtherUser) clearHistory();
  // A view with unsaved input outlasts an expired session, but only for the same user.
  if (next === undefined && hasDrafts()) hiddenView ??= location.hash;
  else if (!isOtherUser && hiddenView === location.hash) hiddenView = undefined;
  else route();
  byId('main').hidden = hiddenView !== undefined;
  currentSession.abort();
  currentSession = new AbortController();
  if (next === undefined) showLogin();
  else watchFindings(currentSession.signal);
}

function onSession(reply: SessionReply) {
  enter(reply.needsLogin ? undefined : reply);
}

function beforeLogout() {
  leave();
  clearHistory();
}

function begin() {
  ask('session').then(onSession).catch(failed);
}

setUpTheme();
setUpLogin({ onLogin: onSession, onLogout: begin, beforeLogout, failed });
byId('skip').addEventListener('click', (event) => {
  // Following the link would change the hash, and with it the view.
  event.preventDefault();
  byId('main').focus();
});
window.addEventListener('hashchange', () => {
  if (session === undefined) return begin();
  route();
  byId('main').focus();
});
begin();
