// The time range that all charts share. It is kept in the address, so that a link reproduces it.
import { element, show } from './elements.js';
import { readEvents } from './events.js';
import { moment } from './format.js';
import { note } from './text.js';

/** @typedef {{ fromMs: number, toMs: number, isLive: boolean }} Period */

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const [LENGTH_MS_MIN, HISTORY_MS] = [10_000, 15 * DAY];
const REFRESHES_PER_RANGE = 360;

const RANGES = Object.entries({
  '2 min': 2 * MINUTE, '15 min': 15 * MINUTE, '1 h': HOUR, '4 h': 4 * HOUR, '24 h': DAY, '7 d': 7 * DAY,
  '15 d': HISTORY_MS,
}).map(([name, ms]) => ({ name, ms, hash: `#range=${name.replace(' ', '')}` }));

let lengthMs = HOUR;

/** Returns the selected period. Without a selection it is the last hour, or less for a cluster that is younger.
 * @param {Api.ClusterView} cluster
 * @returns {Promise<Period>} */
export async function selectedPeriod({ unixMs }) {
  const zoomed = /^#from=(\d{1,14})&to=(\d{1,14})$/.exec(location.hash);
  if (zoomed) {
    const toMs = Math.max(unixMs - HISTORY_MS, Math.min(unixMs, Number(zoomed[2])));
    lengthMs = Math.min(HISTORY_MS, Math.max(LENGTH_MS_MIN, toMs - Number(zoomed[1])));
    return { fromMs: toMs - lengthMs, toMs, isLive: false };
  }
  const bootstrap = (await readEvents()).find(event => event.kind === 'founded');
  const ageMs = Math.min(HOUR, unixMs - (bootstrap?.unixMs ?? 0));
  lengthMs = (RANGES.find(({ hash }) => hash === location.hash) ?? RANGES.find(({ ms }) => ms >= ageMs))?.ms ?? HOUR;
  return { fromMs: unixMs - lengthMs, toMs: unixMs, isLive: true };
}

/** A long range changes slowly, so it is read less often. */
export const byRangeLength = () => Math.min(30_000, Math.max(2000, lengthMs / REFRESHES_PER_RANGE));

/** @type {(fromMs: number, toMs: number) => string} */
export const zoomHash = (fromMs, toMs) => `#from=${Math.round(fromMs)}&to=${Math.round(toMs)}`;

/** @type {import('./panels.js').PanelSpec} */
export const rangePanel = {
  id: 'ranges',
  everyMs: 0,
  async refresh({ cluster }) {
    const { fromMs, toMs, isLive } = await selectedPeriod(cluster);
    const [length, half] = [toMs - fromMs, (toMs - fromMs) / 2];
    const laterMs = Math.min(cluster.unixMs, toMs + half);
    show('ranges',
      element('div', { role: 'group', 'aria-label': 'Time range' },
        ...RANGES.map(({ name, ms, hash }) => button(name, hash, { 'aria-pressed': `${isLive && ms === length}` }))),
      element('div', { role: 'group', 'aria-label': 'Zoom' },
        button('←', zoomHash(fromMs - half, toMs - half), { 'aria-label': 'Earlier' }),
        button('+', zoomHash(fromMs + half / 2, toMs - half / 2), { 'aria-label': 'Zoom in' }),
        button('−', zoomHash(laterMs - 2 * length, laterMs), { 'aria-label': 'Zoom out' }),
        button('→', zoomHash(laterMs - length, laterMs), { 'aria-label': 'Later', disabled: isLive ? '' : null })),
      isLive ? note('Drag across a chart to zoom. ▼ marks an event.')
        : element('p', { class: 'warning' }, `The charts are paused at ${moment(fromMs)} to ${moment(toMs)} UTC.`));
  },
};

/** @type {(text: string, hash: string, attributes: object) => HTMLElement} */
const button = (text, hash, attributes) =>
  element('button', { type: 'button', 'data-hash': hash, ...attributes }, text);

document.addEventListener('click', ({ target }) => {
  if (target instanceof HTMLElement && target.dataset.hash) location.hash = target.dataset.hash;
});
