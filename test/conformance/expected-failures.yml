# The tests of Redis's Tcl suites that respd is known to fail. `npm run conformance` fails on any other.
#
#   reason  Why they fail.
#   suite   7.2 or 8.8. The default is both.
#   mode    fails      The default. If such a test passes, the run fails until its entry is removed.
#           sometimes  The result depends on timing.
#           skip       The test would hang or abort its unit. It is not run, and counts as failed.
#                      The name "line N" skips the whole block of tests that starts on that line.
#   tests   Their names, by unit. Units under cluster/ and sentinel/ end at a failure, so they can have none.

- reason: The process title has the path of respd's script, which is not named redis-server.
  tests:
    unit/other:
      - Process title set as expected

- reason: respd frees a large expired value in the background, so its expiry causes no latency event.
  tests:
    unit/latency-monitor:
      - LATENCY of expire events are correctly collected

- reason: A second SIGINT abandons the final save only after two seconds. The test waits for half a second.
  tests:
    unit/shutdown:
      - Temp rdb will be deleted in signal handle

- reason: COMMAND DOCS also lists the options of later Redis and Valkey versions.
  tests:
    integration/redis-cli:
      - "Non-interactive non-TTY CLI: Test command-line hinting - latest server"

- reason: ACL LOAD keeps the clients of remaining users connected, as in Redis 8.
  suite: 7.2
  tests:
    unit/acl:
      - ACL load and save
      - ACL load and save with restricted channels

- reason: XREADGROUP also propagates XGROUP SETID, as in Redis 8.
  suite: 7.2
  tests:
    unit/multi:
      - MULTI propagation of XREADGROUP

- reason: respd accepts these requests, as Valkey does.
  suite: 7.2
  tests:
    unit/bitops:
      - "BITCOUNT syntax error #1"
    unit/scripting:
      - EVAL - Scripts can't run XREAD and XREADGROUP with BLOCK option

- reason: The test races with a running save, and can miss the statistics that it waits for.
  mode: sometimes
  tests:
    integration/rdb:
      - Test child sending info

- reason: respd accepts Valkey's BITCOUNT without an end, and HSETEX with NX.
  suite: 8.8
  tests:
    unit/bitops:
      - BITCOUNT with illegal arguments
    unit/type/hash-field-expire:
      - HSETEX - input validation (listpackex)
      - HSETEX - input validation (hashtable)

- reason: The test limits the duration of event-loop iterations, which a busy machine exceeds.
  suite: 8.8
  mode: sometimes
  tests:
    unit/info:
      - "stats: instantaneous metrics"

- reason: respd's hash tables have other sizes and are resized at other times. It has no DEBUG DICT-RESIZING.
  suite: 8.8
  tests:
    integration/rdb:
      - RDB load applies RESIZEDB hint to expand hash tables
    unit/expire:
      - expire scan should skip dictionaries with lot's of empty buckets
    unit/info:
      - "memory: database and pubsub overhead and rehashing dict count"
      - "Verify that LUT overhead is properly updated when dicts are emptied or reused (issue #13973)"
    unit/maxmemory:
      - Don't rehash if used memory exceeds maxmemory after rehash
    unit/other:
      - Don't rehash if redis has child process
      - Redis can trigger resizing
      - Redis can rewind and trigger smaller slot resizing
      - Redis can resize empty dict
    unit/type/set:
      - SRANDMEMBER with a dict containing long chain

- reason: The failure of the SRANDMEMBER test above leaves the encoding limits changed.
  suite: 8.8
  tests:
    unit/type/set:
      - SMOVE basics - from regular set to intset
      - SMOVE basics - from intset to regular set
      - SMOVE non existing key
      - SMOVE non existing src set
      - SMOVE from regular set to non existing destination set
      - SMOVE from intset to non existing destination set

- reason: respd lacks the DEBUG commands that check Redis's own counters.
  suite: 8.8
  tests:
    unit/info-keysizes:
      - KEYSIZES - Test DEBUG KEYSIZES-HIST-ASSERT command
      - KEY-MEMORY-STATS - Test DEBUG KEYSIZES-HIST-ASSERT command
      - SLOT-ALLOCSIZE - Test DEBUG ALLOCSIZE-SLOTS-ASSERT command

- reason: respd has no PFDEBUG SIMD. RESPD_SIMD selects the scalar code at startup.
  suite: 8.8
  tests:
    unit/hyperloglog:
      - PFMERGE results with simd

- reason: Fragmentation is checked once a second, and the full sync usually empties the database before that.
  suite: 8.8
  mode: sometimes
  tests:
    unit/memefficiency:
      - "Active defrag can't be triggered during replicaof database flush. See issue #14267"

- reason: OBJECT REFCOUNT reports small integers as shared, as in Redis 7.2.
  suite: 8.8
  tests:
    unit/type/incr:
      - INCR does not use shared objects

- reason: The setup of this block needs DEBUG ALLOCSIZE-SLOTS-ASSERT.
  suite: 8.8
  mode: skip
  tests:
    unit/cluster/slot-stats:
      - line 1174

- reason: respd can turn on memory statistics at run time.
  suite: 8.8
  tests:
    unit/cluster/slot-stats:
      - CLUSTER SLOT-STATS memory tracking cannot be re-enabled after being disabled
      - CLUSTER SLOT-STATS enabling mem at runtime fails when not enabled at startup
      - CLUSTER SLOT-STATS memory tracking cannot be re-enabled after being disabled (non-clustered mode)
    unit/info-keysizes:
      - KEY-MEMORY-STATS - cannot enable key-memory-histograms at runtime when disabled at startup
      - KEY-MEMORY-STATS - cannot re-enable key-memory-histograms at runtime after disabling

- reason: The target of a migration counts the import in the statistics of the slot.
  suite: 8.8
  tests:
    unit/cluster/slot-stats:
      - CLUSTER SLOT-STATS reset upon atomic slot migration

- reason:
    Slot statistics measure time, blocking commands, cross-slot scripts and inline requests differently. See
    docs/cluster.md.
  suite: 8.8
  tests:
    unit/cluster/slot-stats:
      - CLUSTER SLOT-STATS cpu-usec for slot specific commands.
      - CLUSTER SLOT-STATS cpu-usec for blocking commands, unblocked on keyspace update.
      - CLUSTER SLOT-STATS cpu-usec for blocking commands, unblocked on timeout.
      - CLUSTER SLOT-STATS cpu-usec for transactions.
      - CLUSTER SLOT-STATS cpu-usec for lua-scripts, without cross-slot keys.
      - CLUSTER SLOT-STATS cpu-usec for lua-scripts, with cross-slot keys.
      - CLUSTER SLOT-STATS cpu-usec for functions, without cross-slot keys.
      - CLUSTER SLOT-STATS cpu-usec for functions, with cross-slot keys.
      - CLUSTER SLOT-STATS network-bytes-in, in-line buffer processing.
      - CLUSTER SLOT-STATS network-bytes-in, blocking command.

- reason: The tests expect the memory use of Redis's Lua interpreter. respd compiles scripts to JavaScript.
  suite: 8.8
  tests:
    unit/functions:
      - FUNCTION - async function flush rebuilds Lua VM without causing race condition between main and lazyfree thread
    unit/scripting:
      - Verify Lua performs GC correctly after script loading

- reason: Hot keys with equal costs are in another order.
  suite: 8.8
  tests:
    unit/hotkeys:
      - HOTKEYS - multiple selected slots

- reason: Hash fields that expire in the same cycle can be deleted in another order.
  suite: 8.8
  mode: sometimes
  tests:
    unit/type/hash-field-expire:
      - Test Command propagated to replica as expected (listpack)
      - Test Command propagated to replica as expected (ht)

- reason: HINCRBYFLOAT on a field without a TTL is propagated as HSET, and HGETDEL only with the fields that it deleted.
  suite: 8.8
  tests:
    unit/type/hash-field-expire:
      - HINCRBYFLOAT command won't remove field expiration on replica (listpack)
      - HINCRBYFLOAT command won't remove field expiration on replica (ht)
    unit/type/hash:
      - HGETDEL propagated as HDEL command to replica

- reason: INFO stops counting a hash in subexpiry as soon as its last TTL is removed. Redis does so later.
  suite: 8.8
  tests:
    unit/type/hash-field-expire:
      - Verify hash with PERSIST'd field won't be counted in INFO keyspace after reload (listpackex)
      - Verify hash with PERSIST'd field won't be counted in INFO keyspace after reload (hashtable)

- reason: INFO errorstats keeps its first 128 codes. Redis turns the section off at that limit.
  suite: 8.8
  tests:
    unit/info:
      - "errorstats: limit errors will not increase indefinitely"

- reason: respd prefetches keys within one client's pipeline, and not across clients.
  suite: 8.8
  tests:
    unit/networking:
      - Prefetch can resume working when the configuration option is set to a non-zero value
      - Prefetch works with maximum batch size of 128 and client number larger than batch size

- reason: respd lacks Redis's shared query buffer, its pool of pending commands and its replies that refer to stored values.
  suite: 8.8
  tests:
    unit/networking:
      - Pending command pool expansion and shrinking
    unit/obuf-limits:
      - zero-copy referenced reply bytes are reflected in memory stats
      - shared reply bytes are tracked as unshared after the key is deleted
    unit/querybuf:
      - query buffer resized correctly
      - query buffer resized correctly when not idle
      - query buffer resized correctly with fat argv
      - Client executes small argv commands using reusable query buffer

- reason: The tests inspect how Redis assigns connections to its I/O threads.
  suite: 8.8
  tests:
    integration/replication-iothreads:
      - Master client moves to IO thread after sync complete
      - Slave client assignment to IO threads
      - Network interruption recovery with IO threads
      - INFO replication shows correct thread information
      - Multiple slaves across IO threads
    unit/introspection:
      - IO threads client number

- reason: It expects certain connections on certain I/O threads, which depends on when the harness's first one closes.
  suite: 8.8
  mode: sometimes
  tests:
    unit/introspection:
      - Clients are evenly distributed among io threads

- reason: A FLUSHALL without ASYNC does not count in lazyfreed_objects.
  suite: 8.8
  tests:
    unit/lazyfree:
      - FLUSHALL SYNC optimized to run in bg as blocking FLUSHALL ASYNC
      - Run consecutive blocking FLUSHALL ASYNC successfully
      - Client closed in the middle of blocking FLUSHALL ASYNC
      - Pending commands in querybuf processed once unblocking FLUSHALL ASYNC

- reason: Arrays have no dense and sparse slices, so array-slice-size need not be a power of two.
  suite: 8.8
  tests:
    unit/type/array:
      - Dense window growth - right expansion
      - Dense window growth - left expansion
      - Dense window growth - bidirectional expansion
      - Sparse to dense promotion - exceed kmax threshold
      - Sparse to dense promotion - then continue adding
      - Dense to sparse demotion - delete below kmin threshold
      - Regression - CONFIG GET/SET for array settings
      - ARSET pre-promotes sparse slice in superdir mode
      - ARDELRANGE triggers dense to sparse demotion
      - ARDELRANGE partial delete preserves dense then demotes

- reason: The replication offset is in the AOF itself, and not in its manifest.
  suite: 8.8
  tests:
    integration/aof-multi-part:
      - Multi Part AOF writes start offset in the manifest
      - Multi Part AOF can update master_repl_offset with only startoffset info
      - Multi Part AOF can update master_repl_offset with endoffset info
      - Multi Part AOF will add the end offset if we close gracefully the AOF
      - INCR AOF has accurate start offset when AOFRW

- reason: respd refuses to start if an AOF file other than the last one is corrupt. Redis truncates it.
  suite: 8.8
  mode: skip
  tests:
    integration/aof:
      - "Intermediate AOF is broken: should recover successfully"
      - line 753
      - line 775
      - line 793

- reason: The test uses a client that one of the omitted corruption tests creates.
  suite: 8.8
  tests:
    integration/aof:
      - Append a new command after loading an incomplete AOF

- reason: respd has no RDB channel. A full sync uses one connection, and the master buffers the writes meanwhile.
  suite: 8.8
  tests:
    integration/replication-buffer:
      - All replicas share one global replication buffer rdbchannel=yes
      - Replication buffer will become smaller when no replica uses rdbchannel=yes
    integration/replication-rdbchannel:
      - Test replication with multiple replicas (rdbchannel enabled on one of them)
    integration/replication:
      - Slave enters wait_bgsave

- reason: The tests look for the child process of a diskless sync. respd has none.
  mode: skip
  tests:
    integration/replication:
      - diskless replication child being killed is collected
      - "replication child dies when parent is killed - diskless: yes"

- reason: watchdog-period has no effect.
  tests:
    integration/replication:
      - replica can handle EINTR if use diskless load

- reason: A replica drops its old data too quickly for the test to see LOADING.
  suite: 8.8
  mode: sometimes
  tests:
    integration/replication:
      - "Replica should reply LOADING while flushing a large db (disklessload: disabled)"
      - "Replica should reply LOADING while flushing a large db (disklessload: on-empty-db)"

- reason: The test waits for a full sync while the replica runs a script, and none begins.
  suite: 8.8
  tests:
    integration/replication:
      - Fullsync should not free scripting engine on a replica while a script is running
      - Fullsync should not free scripting engine on a replica while a function is running

- reason: These blocks test the RDB channel, and wait for states that respd never has.
  suite: 8.8
  mode: skip
  tests:
    integration/replication-rdbchannel:
      - line 137
      - line 230
      - line 310
      - line 404
      - line 462
      - line 560
      - line 644
      - line 707
      - line 768
      - line 828

- reason:
    These tests control Redis's protocol for atomic slot migration with DEBUG commands. respd has a protocol of its
    own.
  suite: 8.8
  mode: skip
  tests:
    unit/cluster/atomic-slot-migration:
      - line 213
      - line 1526
      - line 1746
      - Simple slot migration with write load
      - Destination node rdb channel basic error-handling tests
      - Source node rdb channel basic error-handling tests
      - Migration will be successful after fail points are cleared
      - Client output buffer limit is reached on source side
      - Source write pause timeout
      - Sync buffer drain timeout
      - Cluster implementation cannot start migrate task temporarily

- reason: The test loads a native module.
  suite: 8.8
  mode: skip
  tests:
    unit/cluster/atomic-slot-migration:
      - line 3053

- reason: respd has no DEBUG ASM-FAILPOINT.
  suite: 8.8
  tests:
    unit/cluster/atomic-slot-migration:
      - Destination node main channel basic error-handling tests
      - Source node main channel basic error-handling tests

- reason:
    These tests build on the skipped ones. They find slots on the wrong node, or a client that an earlier error has
    left with unread replies.
  suite: 8.8
  tests:
    unit/cluster/atomic-slot-migration:
      - Verify expire time is migrated correctly
      - Slot migration with complex data types can work well
      - Full sync buffer limit is reached on destination side
      - Expired key is not deleted and SCAN/KEYS/RANDOMKEY/CLUSTER GETKEYSINSLOT filter keys in importing slots
      - Eviction does not evict keys in importing slots
      - Failover will cancel slot migration tasks
      - Flush-like command can cancel slot migration task
      - CLUSTER SETSLOT command when there is a slot migration task
      - CLUSTER DELSLOTSRANGE command cancels a slot migration task
      - CLUSTER FORGET command cancels a slot migration task
      - CLIENT PAUSE can cancel slot migration task
      - Server shutdown can cancel slot migration task, exit with success
      - Cancel import task when streaming buffer into db
      - Destination node main channel timeout when waiting stream EOF
      - Destination node rdb channel timeout when transferring slots snapshot
      - Source node rdb channel timeout when transferring slots snapshot
      - Source node main channel timeout when sending incremental stream
