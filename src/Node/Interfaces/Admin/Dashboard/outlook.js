// The capacity outlook in one sentence.
import { element } from './elements.js';
import { note, withCode } from './text.js';

/** A cluster that rejects requests has little load, which would read as good news.
 * @param {Api.ClusterView} cluster */
export function outlookOf({ state, outlook }) {
  if (state === 'unavailable' || !outlook) return note('There is no capacity outlook while shards are unavailable.');
  return element('p', { class: { short: 'problem', expected: 'warning' }[outlook.state] },
    ...withCode(outlook.sentence));
}
