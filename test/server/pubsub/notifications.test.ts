import { beforeEach, describe, expect, it } from 'vitest';
import { EventClass } from '../../../src/keyspace/event-classes.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { Notifications } from '../../../src/server/pubsub/notifications.js';

let keyspace: Keyspace;
let notifications: Notifications;
let published: string[];
let hasNoSubscribers: boolean;

beforeEach(() => {
  keyspace = new Keyspace({ databases: 16, random: () => 0.5 });
  published = [];
  hasNoSubscribers = false;
  notifications = new Notifications(keyspace, {
    get hasNoSubscribers() {
      return hasNoSubscribers;
    },
    announce: (channel, message) => published.push(`${channel} ${Buffer.from(message)}`),
  });
});

function happen(eventClass: number, event: string, database = 0): string[] {
  published = [];
  if (!keyspace.observed) return published;
  keyspace.observers.keyEvent(keyspace.databases[database]!, eventClass, event, Buffer.from('k'));
  return published;
}

describe('keyspace notifications', () => {
  it('do not observe the keyspace while the flags select no event', () => {
    for (const letters of ['', 'A', 'g$', 'K', 'KE', 'E']) {
      notifications.configure(letters);
      expect(keyspace.observed).toBe(false);
    }
    notifications.configure('Kg');
    expect(keyspace.observed).toBe(true);
    notifications.configure('');
    expect(keyspace.observed).toBe(false);
  });

  it('go to the keyspace channel, then the keyevent channel, with the database number', () => {
    notifications.configure('KEA');
    expect(happen(EventClass.String, 'set', 9)).toEqual([
      '__keyspace@9__:k set',
      '__keyevent@9__:set k',
    ]);
    notifications.configure('KA');
    expect(happen(EventClass.String, 'set')).toEqual(['__keyspace@0__:k set']);
    notifications.configure('EA');
    expect(happen(EventClass.String, 'set')).toEqual(['__keyevent@0__:set k']);
  });

  it.each([
    ['g', EventClass.Generic],
    ['$', EventClass.String],
    ['l', EventClass.List],
    ['s', EventClass.Set],
    ['h', EventClass.Hash],
    ['z', EventClass.Zset],
    ['x', EventClass.Expired],
    ['e', EventClass.Evicted],
    ['t', EventClass.Stream],
    ['d', EventClass.Module],
    ['m', EventClass.KeyMiss],
    ['n', EventClass.New],
  ])('with flag %s are published for that event class only', (letter, eventClass) => {
    notifications.configure(`E${letter}`);
    for (const one of Object.values(EventClass)) {
      expect(happen(one, 'e').length).toBe(one === eventClass ? 1 : 0);
    }
  });

  it('with flag A exclude key-miss, new-key, overwritten and type-changed events', () => {
    notifications.configure('EA');
    const silent = Object.entries(EventClass).filter(([, one]) => happen(one, 'e').length === 0);
    expect(silent.map(([name]) => name)).toEqual(['KeyMiss', 'New', 'Overwritten', 'TypeChanged']);
  });

  it('are not built while there are no subscribers', () => {
    notifications.configure('KEA');
    hasNoSubscribers = true;
    expect(happen(EventClass.String, 'set')).toEqual([]);
  });
});
