import { read } from '../api.js';
import { element, show } from '../elements.js';
import { link, note, withCode } from '../text.js';

/** @param {string} kind The alert to explain. Without it, the whole runbook is shown.
 * @returns {import('../panels.js').Page} */
export default function runbook(kind) {
  async function refresh() {
    /** @type {Api.RunbookEntryView[]} */
    const entries = await read('runbook');
    const chosen = entries.find(entry => entry.kinds.includes(kind));
    show('runbook', ...(chosen ? [chosen] : entries).map(({ title, meaning, steps, kinds }) => element('article', {},
      element('h2', {}, `If you see “${title}”`), element('p', {}, meaning),
      element('ul', {}, ...steps.map(step => element('li', {}, ...withCode(step)))),
      note('Name in webhooks and metrics: ', element('code', {}, kinds.join(', '))))),
    chosen && link('/runbook', 'The whole runbook'));
  }
  return { title: 'Runbook', panels: [{ id: 'runbook', everyMs: Infinity, refresh }] };
}
