/** The login dialog, and the header's version and logout button. */
import type { SessionInfo, SessionReply } from '../contract/status.js';
import { byId, post } from './dom.js';

const dialog = byId('login') as HTMLDialogElement;
const form = byId('login-form') as HTMLFormElement;

interface LoginListeners {
  onLogin(reply: SessionReply): void;
  beforeLogout(): void;
  onLogout(): void;
  failed(error: unknown): void;
}

export function setUpLogin({ onLogin, beforeLogout, onLogout, failed }: LoginListeners) {
  dialog.addEventListener('cancel', (event) => event.preventDefault());
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    try {
      const field = (name: string) => String(new FormData(form).get(name));
      const session = await post('login', { user: field('user'), password: field('password') });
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

export function showSession(session: SessionInfo | undefined) {
  byId('logout').hidden = !session?.isLoggedIn;
  if (session === undefined) return;
  const { mode, redisVersion, user, version } = session;
  const role = { standalone: '', cluster: ' · cluster node', sentinel: ' · Sentinel' }[mode];
  byId('logout').textContent = `Log out ${user}`;
  byId('server').textContent = `${version}${role} · compatible with Redis ${redisVersion}`;
}
