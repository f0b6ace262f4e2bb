// The event log, which several panels of a page share.
import { read } from './api.js';
import { hasController } from './current.js';
import { element, table } from './elements.js';
import { moment } from './format.js';
import { note, withCode } from './text.js';

const EVENTS_KEPT = 500;
const SHARED_FOR_MS = 1000;

/** The kinds of events that can explain a change in a chart. */
const MARKED = ['node', 'restart', 'election', 'migration', 'reshard', 'drain', 'maintenance', 'policy', 'replicas',
  'upgrade', 'stall', 'damage'];

/** @type {Api.EventView[]} */
let events = [];
let reading = Promise.resolve(events);
let sharedUntilMs = 0;
let limit = EVENTS_KEPT;

/** Makes a page start with only the newest events.
 * @param {number} count */
export function limitEvents(count) {
  limit = count;
}

/** Returns the events, the oldest first. Only new ones are transferred. */
export function readEvents() {
  if (performance.now() >= sharedUntilMs) {
    sharedUntilMs = Infinity;
    reading = read(`events?after=${events.at(-1)?.sequence ?? 0}&limit=${limit}`)
      .then(added => events = [...events, ...added].slice(-EVENTS_KEPT))
      .finally(() => sharedUntilMs = performance.now() + SHARED_FOR_MS);
  }
  return reading;
}

/** A move is marked once, at its end.
 * @param {Api.EventView} event */
export const isMarked = event => MARKED.includes(event.kind) && event.type !== 'migrationStarted';

/** @param {Api.NodeView[]} nodes */
export const recordingNote = nodes => (hasController(nodes) ? null
  : element('p', { class: 'warning' }, 'Events and history are not recorded while there is no controller.'));

/** @param {Api.EventView[]} shown */
export function eventTable(shown) {
  return shown.length === 0 ? note('There are no matching events.') : table(
    [['Time', 'time'], ['Event', 'words']], shown.toReversed(), (/** @type {Api.EventView} */ event) => event.sequence,
    (/** @type {Api.EventView} */ { unixMs, severity, text }) => [
      moment(unixMs),
      element('span', { class: severity === 'info' ? null : 'problem', title: text }, ...withCode(text)),
    ]);
}
