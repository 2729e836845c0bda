/** `respd/redirect`: the connection guard alone, for a process that loads no other setup of respd. */
import { guardConnections } from '../remote/connection-guard.js';

guardConnections();
