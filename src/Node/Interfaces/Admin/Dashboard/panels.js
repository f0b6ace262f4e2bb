// A page is a list of panels. Each refreshes by itself, so that one that is slow or fails does not hold up the others.
import { element } from './elements.js';

/** @typedef {{ cluster: Api.ClusterView, nodes: Api.NodeView[] }} State */
/** @typedef {object} PanelSpec
 * @property {string} id The id of the element that `refresh` fills.
 * @property {string} [title]
 * @property {HTMLElement[]} [controls] Inputs, whose changes refresh the panel.
 * @property {number | ((state: State) => number)} [everyMs]
 * @property {(state: State) => unknown} [refresh] */
/** @typedef {{ title: string, panels: PanelSpec[] }} Page */

const EVERY_MS_DEFAULT = 3000;

export class Panel {
  #spec;
  #body;
  #failure = element('p', { class: 'note unavailable', hidden: '' });
  #isRunning = false;
  #isOutdated = false;
  #dueMs = 0;
  /** @type {State | undefined} */
  #state;

  /** @param {PanelSpec} spec */
  constructor(spec) {
    this.#spec = spec;
    this.#body = element('div', { id: spec.id, class: 'content' });
    const controls = spec.controls && element('p', { class: 'controls' }, ...spec.controls);
    controls?.addEventListener('input', () => this.refreshNow());
    this.element = element('section', { id: `${spec.id}-panel`, 'aria-busy': 'true' },
      spec.title && element('h2', {}, spec.title), controls, this.#failure, this.#body);
  }

  /** @param {State} state
   * @param {boolean} isUrgent */
  update(state, isUrgent) {
    this.#state = state;
    if (isUrgent || (!this.#isRunning && performance.now() >= this.#dueMs)) this.refreshNow();
  }

  async refreshNow() {
    this.#isOutdated = true;
    if (this.#isRunning || !this.#state) return;
    this.#isRunning = true;
    while (this.#isOutdated) {
      this.#isOutdated = false;
      await this.#run(this.#state);
    }
    this.#isRunning = false;
    this.element.removeAttribute('aria-busy');
  }

  /** After a failure the previous content is hidden, because it is no longer current.
   * @param {State} state */
  async #run(state) {
    const { refresh, everyMs = EVERY_MS_DEFAULT } = this.#spec;
    try {
      await refresh?.(state);
      this.#dueMs = performance.now() + (typeof everyMs === 'number' ? everyMs : everyMs(state));
      this.#body.hidden = false;
    } catch (problem) {
      this.#dueMs = performance.now() + EVERY_MS_DEFAULT;
      this.#failure.textContent = `Not available: ${problem instanceof Error ? problem.message : problem}.`;
      this.#body.hidden = true;
    }
    this.#failure.hidden = !this.#body.hidden;
  }
}

/** Responses that grow with the number of shards are read less often in a large cluster.
 * @param {State} state */
export const byClusterSize = ({ cluster }) => Math.min(30_000, 2000 + 10 * cluster.shardCount);
