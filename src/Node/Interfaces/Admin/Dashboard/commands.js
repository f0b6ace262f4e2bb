// Calls, latency and errors by command. Rates are the difference between two readings of the nodes' counters.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { count, milliseconds, percent, span } from './format.js';
import { sum } from './series.js';
import { choice, colored, missingNote, note } from './text.js';

/** If the nodes respond slowly, the previous reading is used even though it is older than the window. */
const [WINDOW_MS, WINDOW_MS_MAX] = [10_000, 30_000];

const period = choice('Period', ['Current rates', 'Since the nodes started']);

/** @type {Api.CommandsView[]} */
let readings = [];

/** @type {import('./panels.js').PanelSpec} */
export const commandsPanel = {
  id: 'commands',
  title: 'Commands',
  controls: [period],
  everyMs: 1000,
  async refresh() {
    /** @type {Api.CommandsView} */
    const latest = await read('commands');
    readings = [...readings.filter(earlier => isComparable(earlier, latest)), latest];
    show('commands', ...(period.selectedIndex === 0 ? rates(readings[0], latest) : tableOf(latest.commands)),
      transactionsNote(period.selectedIndex === 0 ? readings[0] : null, latest), missingNote(latest.missingNodes));
  },
};

/** @param {Api.CommandsView | null} earlier Without it, the note shows totals.
 * @param {Api.CommandsView} latest */
function transactionsNote(earlier, latest) {
  if (earlier === latest) return '';
  const seconds = earlier ? (latest.unixMs - earlier.unixMs) / 1000 : 1;
  const of = (/** @type {'completed' | 'retries' | 'lockWaits'} */ name) =>
    count(Math.max(0, (latest.transactions[name] ?? 0) - (earlier?.transactions[name] ?? 0)) / seconds);
  const { oldestIntentMs = 0 } = latest.transactions;
  return element('p', {}, `Transactions across shards${earlier ? ', per second' : ''}: ${of('completed')} completed, `
    + `${of('retries')} retries and ${of('lockWaits')} lock waits. `,
  oldestIntentMs > WINDOW_MS ? colored('problem', `One has been unresolved for ${span(oldestIntentMs)}.`) : '');
}

/** Counters cannot be compared if they come from different nodes, or if a node has restarted or reset them.
 * @param {Api.CommandsView} earlier
 * @param {Api.CommandsView} latest */
function isComparable(earlier, latest) {
  const ageMs = latest.unixMs - earlier.unixMs;
  const ageMsMax = earlier === readings.at(-1) ? WINDOW_MS_MAX : WINDOW_MS;
  return ageMs > 0 && ageMs <= ageMsMax && `${earlier.missingNodes}` === `${latest.missingNodes}`
    && earlier.commands.every(before => latest.commands.some(now => now.name === before.name
      && Object.values(difference(before, now)).every(value => typeof value !== 'number' || value >= 0)));
}

/** @param {Api.CommandsView} earlier
 * @param {Api.CommandsView} latest */
function rates(earlier, latest) {
  if (earlier === latest) return [note('Measuring …')];
  const ms = latest.unixMs - earlier.unixMs;
  const called = latest.commands.map(now => difference(earlier.commands.find(one => one.name === now.name), now))
    .filter(row => row.calls + row.rejectedCalls > 0);
  return called.length > 0 ? tableOf(called, ms / 1000) : [note(`No command was called in the last ${span(ms)}.`)];
}

/** @param {Api.CommandView | undefined} before
 * @param {Api.CommandView} now
 * @returns {Api.CommandView} */
function difference(before, now) {
  return !before ? now : {
    name: now.name,
    calls: now.calls - before.calls,
    failedCalls: now.failedCalls - before.failedCalls,
    rejectedCalls: now.rejectedCalls - before.rejectedCalls,
    totalMicros: now.totalMicros - before.totalMicros,
    latency: now.latency.map(bucket => ({
      ...bucket, count: bucket.count - (before.latency.find(one => one.microsMax === bucket.microsMax)?.count ?? 0),
    })),
  };
}

/** @param {Api.CommandView[]} commands
 * @param {number} [seconds] Without it, the table shows totals. */
function tableOf(commands, seconds) {
  const per = seconds ? '/s' : '';
  const headings = [`Calls${per}`, 'Share of time', 'Mean latency', 'Latency, p99', `Errors${per}`, `Rejected${per}`];
  const allMicros = sum(commands.map(row => row.totalMicros));
  const rows = commands.toSorted((a, b) => b.calls - a.calls).map(row => {
    const replies = sum(row.latency.map(bucket => bucket.count));
    let faster = 0;
    const p99 = replies > 0 && row.latency.find(bucket => (faster += bucket.count) >= 0.99 * replies);
    return [
      element('code', {}, row.name.toUpperCase().replace('|', ' ')), count(row.calls / (seconds ?? 1)),
      percent(row.totalMicros / (allMicros || 1)), p99 ? milliseconds(row.totalMicros / replies / 1000) : '–',
      p99 ? `≤ ${milliseconds(Math.max(0.01, p99.microsMax / 1000))}` : '–',
      ...[row.failedCalls, row.rejectedCalls].map(n => colored(n > 0 ? 'problem' : '', count(n / (seconds ?? 1)))),
    ];
  });
  return [
    table([['Command', 'name'], ...headings.map(heading => [heading, 'number'])], rows, () => null,
      (/** @type {unknown[]} */ row) => row),
    note(seconds ? `These are averages over the last ${span(1000 * Math.round(seconds))}. ` : '',
      'Time runs from the arrival of a command to its reply, so it includes replication and blocking. In this '
      + 'table, errors include redirects. A rejected command did not run, for example for lack of permission.'),
  ];
}
