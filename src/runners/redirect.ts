/** `respd/redirect`: a setup file that sends connections to localhost:6379 to the server of the runner's setup. */
import { watchConnections } from '../library/remote/other-servers.js';
import { redirectDefaultAddress } from '../library/remote/redirect.js';

redirectDefaultAddress();
watchConnections();
