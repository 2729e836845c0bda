/** The login dialog, and the header's version and logout button. */
import { byId, post } from './dom.js';

/**
 * The reply of /api/session and /api/login.
 * @typedef {object} Session
 * @property {string} user
 * @property {boolean} isLoggedIn
 * @property {boolean} mayWrite
 * @property {import('./dom.js').Viewer['mode']} mode
 * @property {string} version
 * @property {string} redisVersion
 */

const dialog = /** @type {HTMLDialogElement} */ (byId('login'));
const form = /** @type {HTMLFormElement} */ (byId('login-form'));

/**
 * @param {object} listeners
 * @param {(session: Session) => void} listeners.onLogin
 * @param {() => void} listeners.beforeLogout
 * @param {() => void} listeners.onLogout
 * @param {(error: unknown) => void} listeners.failed
 */
export function setUpLogin({ onLogin, beforeLogout, onLogout, failed }) {
  dialog.addEventListener('cancel', (event) => event.preventDefault());
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    try {
      const session = await post('login', Object.fromEntries(new FormData(form)));
      byId('login-error').textContent = '';
      form.reset();
      dialog.close();
      onLogin(session);
    } catch (error) {
      byId('login-error').textContent = error instanceof Error ? error.message : String(error);
    }
  });
  byId('logout').addEventListener('click', () => {
    beforeLogout();
    post('logout', {}).then(onLogout, failed);
  });
}

export function showLogin() {
  if (!dialog.open) dialog.showModal();
}

/** @param {Session | undefined} session */
export function showSession(session) {
  byId('logout').hidden = !session?.isLoggedIn;
  if (session === undefined) return;
  const { mode, redisVersion, user, version } = session;
  const role = { standalone: '', cluster: ' · cluster node', sentinel: ' · Sentinel' }[mode];
  byId('logout').textContent = `Log out ${user}`;
  byId('server').textContent = `${version}${role} · compatible with Redis ${redisVersion}`;
}
