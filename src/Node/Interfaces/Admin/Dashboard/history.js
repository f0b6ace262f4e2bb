// Panels with charts of the load history in the selected time range.
import { showCharts } from './chart.js';
import { isMarked, readEvents } from './events.js';
import { bytes, count, milliseconds, percent } from './format.js';
import { byRangeLength, selectedPeriod } from './range.js';
import { combined, pointsOf, readSeries, sum } from './series.js';

/** @typedef {import('./panels.js').State} State */
/** @typedef {{ title: string, format: (value: number) => string, topMin: number,
 *   metrics: Record<string, string> }} Measure Its metrics are listed by the name of their line. */
/** @typedef {{ kind: 'node' | 'shard', id: number, concerns: (event: Api.EventView) => boolean }} Subject */

/** A cluster with more nodes than colors is shown as its highest and its average node. */
const COLORS = ['past', 'pink', 'well', 'reshard', 'teal', 'faint'];
/** The removed nodes share one line, which may be one more than there are colors. */
const SPARE_COLOR = 'coming';
const [POINTS_MIN, POINTS_MAX, VALUES_PER_METRIC] = [40, 180, 2000];

/** @type {(title: string, format: Measure['format'], topMin: number, metrics: Measure['metrics']) => Measure} */
const measure = (title, format, topMin, metrics) => ({ title, format, topMin, metrics });

export const MEASURES = {
  requests: measure('Requests/s', count, 1, { reads: 'readsPerSecond', writes: 'writesPerSecond' }),
  latency: measure('Latency, p99', micros => milliseconds(micros / 1000), 1000, { p99: 'requestMicrosP99' }),
  errors: measure('Errors/s', count, 1, { errors: 'errorsPerSecond' }),
  cpu: measure('CPU', percent, 0.1, { CPU: 'cpuShare' }),
  memory: measure('Memory', bytes, 2 ** 20, { memory: 'memoryBytes' }),
  stored: measure('Stored data', bytes, 1024, { stored: 'storedBytes' }),
  diskSpace: measure('Disk space used', percent, 1, { used: 'diskShare' }),
  diskTraffic: measure('Disk I/O per second', bytes, 2 ** 16, { disk: 'diskBytesPerSecond' }),
  network: measure('Network I/O per second', bytes, 2 ** 16, { network: 'networkBytesPerSecond' }),
};

export const SHARD_MEASURES = [
  MEASURES.requests,
  measure('Traffic per second', bytes, 1024, { in: 'bytesInPerSecond', out: 'bytesOutPerSecond' }),
  measure('CPU cores', micros => `${Number((micros / 1e6).toPrecision(3))}`, 1e4, { cores: 'cpuMicrosPerSecond' }),
];

/** @param {Measure[]} measures
 * @param {(state: State) => Subject} [subjectOf] Selects one node or shard instead of all nodes.
 * @returns {import('./panels.js').PanelSpec} */
export function historyPanel(measures, subjectOf) {
  /** @param {State} state */
  async function refresh(state) {
    const subject = subjectOf?.(state);
    const period = await selectedPeriod(state.cluster);
    const events = (await readEvents()).filter(event => isMarked(event) && (subject?.concerns(event) ?? true));
    showCharts('history', await Promise.all(measures.map(
      async one => ({ ...one, period, events, lines: await readLines(one, period, state, subject) }))));
  }
  return { id: 'history', everyMs: byRangeLength, refresh };
}

/** @param {Measure} measure
 * @param {import('./range.js').Period} period
 * @param {State} state
 * @param {Subject | undefined} subject */
async function readLines({ metrics }, period, { cluster, nodes }, subject) {
  const scope = subject ? `kind=${subject.kind}&id=${subject.id}` : 'kind=node';
  const affordable = Math.floor(VALUES_PER_METRIC / (subject ? 1 : nodes.length));
  const options = { nowMs: cluster.unixMs, points: Math.min(POINTS_MAX, Math.max(POINTS_MIN, affordable)) };
  const found = await Promise.all(
    Object.values(metrics).map(metric => readSeries(`${scope}&metric=${metric}`, period, options)));
  const lines = subject || found.length > 1 || nodes.length === 0
    ? Object.keys(metrics).map((name, i) => ({ name, points: combined(found[i], sum) }))
    : linesByNode(found[0], nodes);
  return lines.map((line, i) => ({ ...line, color: COLORS[i] ?? SPARE_COLOR }));
}

/** A node has the same position, and therefore the same color, in every chart.
 * @param {Api.SeriesView[]} series
 * @param {Api.NodeView[]} nodes */
export function linesByNode(series, nodes) {
  if (nodes.length > COLORS.length) {
    return [{ name: 'highest node', points: combined(series, highest) },
      { name: 'average', points: combined(series, values => sum(values) / values.length) }];
  }
  const removed = series.filter(one =>
    !nodes.some(node => node.number === one.id) && one.values.some(value => value !== null));
  const members = nodes.map(({ number, name }) =>
    ({ name, points: series.filter(one => one.id === number).flatMap(pointsOf) }));
  if (removed.length === 0) return members;
  const name = removed.length === 1 ? `removed node ${removed[0].id}` : 'highest removed node';
  return [...members, { name, points: combined(removed, highest) }];
}

/** @param {number[]} values */
const highest = values => Math.max(...values);
