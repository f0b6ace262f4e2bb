// What the tuning agent has learned, and the measurements behind it.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { count, percent } from './format.js';

/** @typedef {{ cpu: number, seconds: number, degradedShare: number }} Band */
/** @typedef {{ sentences: string[], knee?: number, evidence: Band[] }} Learned */

const COLUMNS = [['CPU', 'name'], ['Recent node-seconds', 'number'], ['Degraded', 'number']];

/** @returns {Promise<void>} */
export async function showLearning() {
  /** @type {{ learned?: Learned }} */
  const { learned } = await read('learning');
  if (!learned) {
    show('learning', element('p', { class: 'note' }, 'Learning is off.'));
    return;
  }
  const { sentences: [finding, ...details], knee, evidence } = learned;
  show('learning', element('p', {}, finding), element('p', { class: 'note' }, details.join(' ')),
    evidence.length === 0 ? null : table(
      COLUMNS, evidence, (/** @type {Band} */ band) => `cpu ${band.cpu}`, (/** @type {Band} */ band) => [
        percent(band.cpu), count(Math.round(band.seconds)),
        element('span', { class: band.cpu >= (knee ?? Infinity) ? 'warning' : '' }, percent(band.degradedShare)),
      ]));
}
