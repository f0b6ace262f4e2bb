// The time range that the charts and the heat map show. It is kept in the address, so that a link reproduces it.
import { readOr } from './api.js';
import { element, show } from './elements.js';

/** @typedef {{ id: number, stepSeconds: number, startUnixMs: number, values: (number | null)[] }} Series */
/** @typedef {{ fromMs: number, nowMs: number }} Period */
/** @typedef {{ name: string, seconds: number }} Range */

const [MINUTE, HOUR, DAY] = [60, 3600, 86400];
const BAD_REQUEST = 400;
const POINTS = 180;

/** Older releases keep four hours of minutes, and return at most this many forecast steps. */
const [MINUTES_KEPT, STEPS_KEPT] = [240, 4320];

/** @type {Range[]} */
const RANGES = [
  { name: '2 min', seconds: 2 * MINUTE }, { name: '15 min', seconds: 15 * MINUTE }, { name: '1 h', seconds: HOUR },
  { name: '4 h', seconds: 4 * HOUR }, { name: '24 h', seconds: DAY }, { name: '7 d', seconds: 7 * DAY },
  { name: '15 d', seconds: 15 * DAY },
];

/** @type {Range | undefined} */
let initial;

/** @param {Range} range */
const hashOf = range => `#range=${range.name.replace(' ', '')}`;

/** Returns the selected range. Without a selection it is an hour, or less for a cluster that is younger.
 * @param {{ unixMs: number, forecastStepSeconds: number }} cluster
 * @returns {Promise<Range>} */
export async function selectedRange(cluster) {
  if (!initial) {
    const series = await readSeries('kind=node', HOUR, cluster.forecastStepSeconds);
    const firstMs = Math.min(cluster.unixMs, ...series.map(one => pointsOf(one).find(isMeasured)?.unixMs ?? Infinity));
    initial = RANGES.find(({ seconds }) => seconds >= Math.min(HOUR, (cluster.unixMs - firstMs) / 1000));
  }
  const selected = RANGES.find(range => hashOf(range) === location.hash) ?? initial ?? RANGES[0];
  show('ranges', ...RANGES.map(range => element(
    'button', { type: 'button', 'data-hash': hashOf(range), 'aria-pressed': `${range === selected}` }, range.name)));
  return selected;
}

/** Reads the history of the last seconds. It is empty if the controller's release does not record the metric.
 * @param {string} query
 * @param {number} seconds
 * @param {number} forecastStepSeconds
 * @returns {Promise<Series[]>} */
export async function readSeries(query, seconds, forecastStepSeconds) {
  // During a rolling upgrade the controller may not know the parameter "last" yet.
  const step = seconds <= MINUTES_KEPT * MINUTE ? Math.min(MINUTE, forecastStepSeconds) : forecastStepSeconds;
  const points = Math.min(STEPS_KEPT, Math.ceil(seconds / step));
  return await readOr(`series?${query}&last=${seconds}&points=${POINTS}`, BAD_REQUEST)
    ?? await readOr(`series?${query}&step=${step}&points=${points}`, BAD_REQUEST) ?? [];
}

/** @typedef {{ unixMs: number, endMs: number, value: number | null }} Point */

/** @param {Point} point */
export const isMeasured = point => point.value !== null;

/** Samples are taken about once a second, so a single second without one is not a gap.
 * @param {Series} series
 * @returns {Point[]} */
export function pointsOf({ startUnixMs, stepSeconds, values }) {
  return values.map((value, i) => ({
    unixMs: startUnixMs + 1000 * stepSeconds * i,
    endMs: startUnixMs + 1000 * stepSeconds * (i + 1),
    value: value ?? (stepSeconds === 1 && values[i + 1] != null ? values[i - 1] ?? null : null),
  }));
}

/** Formats a time as precisely as a period of that length needs.
 * @param {number} unixMs
 * @param {number} lengthMs
 * @returns {string} */
export function timeLabel(unixMs, lengthMs) {
  return new Date(unixMs).toLocaleString([], {
    ...(lengthMs >= 1000 * DAY ? { month: 'short', day: 'numeric' } : {}),
    hour: 'numeric',
    minute: '2-digit',
    second: lengthMs < 1000 * HOUR ? '2-digit' : undefined,
  });
}

document.getElementById('ranges')?.addEventListener('click', ({ target }) => {
  if (target instanceof HTMLElement && target.dataset.hash) location.hash = target.dataset.hash;
});
