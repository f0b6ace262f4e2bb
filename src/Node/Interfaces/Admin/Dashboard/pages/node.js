import { loadOf } from '../current.js';
import { element, show } from '../elements.js';
import { eventTable, readEvents } from '../events.js';
import { showNodeForecast } from '../forecast.js';
import { bytes, count, latency, percent, plural } from '../format.js';
import { historyPanel, MEASURES } from '../history.js';
import { holds } from '../migration.js';
import { movesPanel } from '../moves.js';
import { drainButton, ledBy, stateOf } from '../nodes.js';
import { rangePanel } from '../range.js';
import { shardsPanel } from '../shards.js';
import { facts, note } from '../text.js';

const EVENTS_SHOWN = 10;

/** @param {string} name
 * @returns {import('../panels.js').Page} */
export default function nodePage(name) {
  /** @param {import('../panels.js').State} state */
  function find({ nodes }) {
    const node = nodes.find(one => one.name === name);
    if (!node) throw new Error(`the cluster has no node named ${name}`);
    return node;
  }
  /** @param {{ node?: string, from?: string, to?: string }} what */
  const concerns = ({ node, from, to }) => [node, from, to].includes(name);
  const showEvents = async () => show('events', eventTable((await readEvents()).filter(concerns).slice(-EVENTS_SHOWN)));
  return {
    title: `Node ${name}`,
    panels: [
      { id: 'totals', everyMs: 0, refresh: state => showFacts(find(state), state.nodes) },
      { id: 'forecast', title: 'Forecast', refresh: state => showForecast(find(state)) },
      rangePanel,
      historyPanel(Object.values(MEASURES), state => ({ kind: 'node', id: find(state).number, concerns })),
      shardsPanel('Shards with a replica on this node', shard => holds(shard, name)),
      movesPanel(concerns),
      { id: 'events', title: 'Events', refresh: showEvents },
    ],
  };
}

/** @param {Api.NodeView} node */
function showForecast(node) {
  if (!loadOf(node)) throw new Error(`${node.name} is not reporting its load`);
  return showNodeForecast(node.name);
}

/** @param {Api.NodeView} node
 * @param {Api.NodeView[]} nodes */
function showFacts(node, nodes) {
  const load = loadOf(node);
  show('totals',
    facts([
      ['State', stateOf(node)], ['CPU', percent(load?.cpuShare)], ['Requests/s', count(load?.opsPerSecond)],
      ['Latency, p99', latency(load)], ['Memory', bytes(load?.memoryBytes)],
      ['Disk used, by all files', percent(load?.diskShare)], ['Shards led', ledBy(node, nodes)],
    ]),
    note(`Clients connect to ${node.host}:${node.port}. Zone: ${node.zone || 'none'}. `,
      `Capacity: ${plural(node.capacityCores, 'core')}. `, load && node.isMetaLeader ? 'It is the controller. ' : '',
      drainButton(node)),
    node.drainProblem && element('p', { class: 'warning' }, node.drainProblem));
}
