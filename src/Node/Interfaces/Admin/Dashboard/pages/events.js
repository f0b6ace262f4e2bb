import { element, show } from '../elements.js';
import { eventTable, readEvents, recordingNote } from '../events.js';
import { detailsOf } from '../health.js';
import { choice, note, searchBox } from '../text.js';

/** @type {Record<string, (event: Api.EventView) => boolean>} */
const FILTERS = {
  'All events': () => true,
  Warnings: ({ severity }) => severity !== 'info',
  Nodes: ({ kind }) => ['node', 'restart', 'election', 'drain', 'maintenance', 'stall'].includes(kind),
  Balancing: ({ kind }) => ['migration', 'reshard', 'reads', 'recommendation', 'overload'].includes(kind),
  Configuration: ({ kind }) => ['policy', 'users', 'replicas', 'model', 'upgrade'].includes(kind),
  Audit: ({ kind }) => kind === 'audit',
};

const search = searchBox('Search events');
const filter = choice('Kind of event', Object.keys(FILTERS));

/** @returns {import('../panels.js').Page} */
export default () => ({
  title: 'Events',
  panels: [
    { id: 'alerts', title: 'Current alerts, by cause', everyMs: 0, refresh: showAlerts },
    { id: 'events', title: 'Event log', controls: [search, filter], everyMs: 1000, refresh: showEvents },
  ],
});

/** @param {import('../panels.js').State} state */
function showAlerts({ cluster: { problems = [] } }) {
  show('alerts', problems.length === 0 ? note('No alert is firing.') : null, ...problems.flatMap(problem => [
    element('h3', { class: problem.severity === 'warning' ? 'warning' : 'problem' }, problem.summary),
    ...detailsOf(problem)]));
}

/** @param {import('../panels.js').State} state */
async function showEvents({ nodes }) {
  const events = (await readEvents()).filter(FILTERS[filter.value])
    .filter(event => event.text.toLowerCase().includes(search.value.trim().toLowerCase()));
  show('events', recordingNote(nodes), eventTable(events));
}
