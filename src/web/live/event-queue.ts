/** The events that wait for a live stream's next batch. Those that do not fit are counted. */
import type { StreamNote } from '../contract/live.js';

const MAX_EVENTS = 500;
const MAX_CHARACTERS = 256 * 1024;

export class EventQueue<Event> {
  /** The number of events dropped since the stream began. */
  dropped = 0;
  private events: string[] = [];
  private characters = 0;

  get isEmpty(): boolean {
    return this.events.length === 0;
  }

  /** @param build is not called for a dropped event, which keeps a flood cheap */
  offer(build: () => Event): void {
    if (this.events.length >= MAX_EVENTS || this.characters >= MAX_CHARACTERS) this.dropped++;
    else this.add(build());
  }

  /** Adds a rare event that must not be dropped. */
  add(event: Event | StreamNote): void {
    const json = JSON.stringify(event);
    this.events.push(json);
    this.characters += json.length;
  }

  /** Empties the queue. @returns its events as a JSON array */
  take(): string {
    const json = `[${this.events}]`;
    this.events = [];
    this.characters = 0;
    return json;
  }
}
