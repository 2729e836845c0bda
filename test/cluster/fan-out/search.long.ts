/** FT.SEARCH in a cluster, against one server. */
import { searches } from './documents.js';
import { testEqualReplies } from './equal-replies.js';

testEqualReplies(searches, 300);
