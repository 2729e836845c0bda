/** FT.AGGREGATE, FT.HYBRID and their cursors in a cluster, against one server. */
import { testEqualReplies } from './equal-replies.js';
import { pipelines } from './pipelines.js';

testEqualReplies(pipelines, 200);
