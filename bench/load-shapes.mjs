/**
 * Measures how much CPU time respd and Redis take to load RDB files of 90 to 140 MB that are shaped like
 * applications' data, minus an empty start. Redis generates and writes each file.
 */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GOALS } from './lib/goals.mjs';
import { ratioCells } from './lib/paired.mjs';
import { machine, machineLine, marked, misses, table } from './lib/report.mjs';
import { redisCommand, startServer } from './lib/servers.mjs';
import { compareStarts } from './lib/starts.mjs';
import { ask } from './lib/wire.mjs';

const ITEMS_PER_SCRIPT = 1000;
const HELPERS = `
  local random = math.random
  local WORDS = {'alpha', 'order', 'invoice', 'customer', 'shipping', 'payment', 'welcome', 'report',
    'export', 'digest', 'weekly', 'account'}
  local function list(count, make) local t = {} for i = 1, count do t[i] = make(i) end return t end
  local function words(count)
    return table.concat(list(count, function() return WORDS[random(#WORDS)] end), ' ')
  end
  local function hex(length) return redis.sha1hex(tostring(random(1e9))):sub(1, length) end`;

/** `add` is the Lua code that writes item `i`. */
const SHAPES = [
  {
    what: 'JSON sessions',
    items: 300_000,
    add: `
      local cart = list(random(6), function()
        return {sku = 'SKU-' .. random(99999), quantity = random(5), price = random(9999) / 100, title = words(3)}
      end)
      local cookie = {originalMaxAge = 86400000, expires = '2027-01-06T10:' .. random(10, 59) .. ':00.000Z',
        secure = true, httpOnly = true, path = '/', sameSite = 'lax'}
      local user = {id = i, email = 'user' .. i .. '@example.com', roles = {'reader', 'writer'}}
      local session = cjson.encode({cookie = cookie, user = user, csrf = hex(24), cart = cart})
      redis.call('SET', 'sess:' .. hex(32), session, 'EX', 86400)`,
  },
  {
    what: 'Hashes of jobs',
    items: 300_000,
    add: `
      local data = cjson.encode({user = i, to = 'user' .. i .. '@example.com', text = words(random(5, 30))})
      local now = 1799000000000 + 37 * i
      redis.call('HSET', 'bull:mail:' .. i, 'name', 'welcome', 'data', data,
        'opts', '{"attempts":3,"backoff":{"type":"exponential","delay":1000}}', 'timestamp', now,
        'delay', 0, 'priority', random(0, 3), 'processedOn', now + 100, 'ats', 1, 'atm', 1,
        'returnvalue', '"' .. hex(20) .. '"', 'finishedOn', now + 200)`,
  },
  {
    what: 'Feeds and sets',
    items: 13_000,
    add: `
      redis.call('ZADD', 'feed:' .. i, unpack(list(2 * random(50, 400), function(n)
        return n % 2 == 1 and 1799000000 + random(1e6) or 'post:' .. random(1e8)
      end)))
      redis.call('SADD', 'followers:' .. i,
        unpack(list(random(10, 300), function() return 'user:' .. random(1e7) end)))
      redis.call('RPUSH', 'events:' .. i,
        unpack(list(random(5, 60), function() return 'event ' .. random(1e6) .. ' ' .. words(3) end)))`,
  },
];

/** @param {import('./main.mjs').Options} options */
export async function benchLoadShapes({ patience, scale }) {
  const about = machine();
  console.log(`## Loading the data of applications\n\n${machineLine(about)}\n`);
  const rows = [];
  const chosen = new RegExp(process.env.ROWS ?? '');
  for (const { what, items, add } of SHAPES.filter(({ what }) => chosen.test(what))) {
    const dir = mkdtempSync(join(tmpdir(), 'respd-bench-data-'));
    try {
      await makeFile(dir, items * scale, add);
      const { cpu } = await compareStarts(dir, 'dump.rdb', [], patience);
      rows.push({ what, megabytes: statSync(join(dir, 'dump.rdb')).size / 1e6, ...cpu });
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  }
  const cells = rows.map((row) => [
    row.what,
    row.megabytes.toFixed(0),
    row.ours.toFixed(2),
    row.theirs.toFixed(2),
    ...ratioCells(row, GOALS.loadShapes.worst),
  ]);
  console.log(table(['CPU s', 'file MB', 'respd', 'redis', 'ratio', '95% interval'], cells));
  const mean = rows.reduce((product, { ratio }) => product * ratio, 1) ** (1 / rows.length);
  console.log(`\nGeometric mean: ${marked(mean, GOALS.loadShapes.mean)}`);
  const broken = rows
    .filter(({ ratio }) => misses(ratio, GOALS.loadShapes.worst))
    .map(({ what }) => `loading: ${what}`);
  if (misses(mean, GOALS.loadShapes.mean)) broken.push('loading: the mean of the shapes');
  return { name: 'load-shapes', machine: about, rows, broken };
}

/** @param {string} dir @param {number} items @param {string} add */
async function makeFile(dir, items, add) {
  const script = `${HELPERS}
    math.randomseed(ARGV[1])
    for i = ARGV[1] + 1, ARGV[1] + ${ITEMS_PER_SCRIPT} do ${add} end`;
  const server = await startServer('redis-server', [...redisCommand(), '--dir', dir]);
  try {
    for (let done = 0; done < items; done += ITEMS_PER_SCRIPT) {
      const reply = await ask(server.port, ['EVAL', script, '0', `${done}`]);
      if (reply.startsWith('-')) throw new Error(reply);
    }
    await ask(server.port, ['SAVE']);
  } finally {
    await server.stop();
  }
}
