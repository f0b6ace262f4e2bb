import { read } from '../api.js';
import { namesDown } from '../current.js';
import { element, show, table } from '../elements.js';
import { showShardForecast } from '../forecast.js';
import { bytes, count, latency, moment } from '../format.js';
import { historyPanel, SHARD_MEASURES } from '../history.js';
import { movesPanel } from '../moves.js';
import { rangePanel } from '../range.js';
import { readReshards } from '../reshards.js';
import { moveButton, readShards, requestsOf, stateOf } from '../shards.js';
import { colored, commaList, facts, nodeLink, note, shardLink, withCode } from '../text.js';

/** @typedef {import('../panels.js').State} State */

/** @param {string} parameter
 * @returns {import('../panels.js').Page} */
export default function shardPage(parameter) {
  const id = /^\d{1,9}$/.test(parameter) ? Number(parameter) : 0;
  /** @param {{ shard?: number, kind: string }} what */
  const concerns = ({ shard, kind }) => shard === id || kind === 'node';
  /** A panel is hidden if the shard does not exist, which the first one explains.
   * @type {(panel: string, task: (shard: Api.ShardView, state: State) => unknown) =>
   *   import('../panels.js').PanelSpec} */
  const ofShard = (panel, task) => ({
    id: panel,
    async refresh(state) {
      const [shard] = await readShards([id]);
      document.getElementById(`${panel}-panel`)?.toggleAttribute('hidden', !shard);
      return shard && task(shard, state);
    },
  });
  return {
    title: `Shard ${parameter}`,
    panels: [
      { id: 'lineage', refresh: () => showLineage(id) },
      { ...ofShard('totals', showFacts), everyMs: 1000 },
      { ...ofShard('replicas', showReplicas), title: 'Replicas' },
      rangePanel,
      historyPanel(SHARD_MEASURES, () => ({ kind: 'shard', id, concerns })),
      { ...ofShard('forecast', showForecast), title: 'Forecast' },
      { ...ofShard('why', showWhy), title: 'Why the shard is here' },
      movesPanel(concerns),
    ],
  };
}

/** @param {number} id */
async function showLineage(id) {
  const [[shard], { reshards }] = await Promise.all([readShards([id]), readReshards()]);
  const done = reshards.filter(one => ['Retiring', 'Done'].includes(one.stage));
  const origin = done.find(one => one.children.some(child => child.id === id));
  const end = done.find(one => one.parents.some(parent => parent.id === id));
  if (!shard && !end) throw new Error(`the cluster has no shard ${id}; a split or merge may have replaced it`);
  /** @param {import('../reshards.js').Slots[]} shards */
  const links = shards => [shards.length === 1 ? 'shard ' : 'shards ', commaList(shards.map(one => shardLink(one.id)))];
  show('lineage',
    end && element('p', {}, `A ${end.kind} at ${moment(end.startedUnixMs)} has replaced this shard by `,
      ...links(end.children), '.'),
    origin && note(`A ${origin.kind} at ${moment(origin.startedUnixMs)} has created this shard from `,
      ...links(origin.parents), '.'));
}

/** @param {Api.ShardView} shard
 * @param {State} state */
function showFacts(shard, { nodes }) {
  show('totals', facts([
    ['State', stateOf(shard, namesDown(nodes))], ['Leader', shard.leader ? nodeLink(shard.leader) : 'none'],
    ['Slots', `${shard.firstSlot}–${shard.lastSlot}`], ['Requests/s', count(requestsOf(shard))],
    ['Latency, p99', latency(shard.demand)], ['Size', bytes(shard.demand?.sizeBytes)],
  ]));
}

/** @param {Api.ShardView} shard
 * @param {State} state */
async function showReplicas(shard, { nodes }) {
  /** @param {Api.ReplicaHealthView} replica */
  const cellsOf = ({ node, isVoter, state, lagEntries }) => [
    nodeLink(node), nodes.find(one => one.name === node)?.zone,
    node === shard.leader ? 'leader' : isVoter ? 'voter' : 'learner, which cannot vote yet',
    {
      inSync: colored('ok', 'in sync'), behind: colored('warning', `${count(lagEntries)} entries behind`),
      unreachable: colored('problem', 'unreachable'),
    }[state] ?? colored('warning', 'unknown, because no leader responded'),
  ];
  show('replicas',
    table([['Node', 'name'], ['Zone'], ['Role'], ['State']], await read(`shards/${shard.id}/replicas`),
      (/** @type {Api.ReplicaHealthView} */ replica) => replica.node, cellsOf),
    moveButton(shard));
}

/** @param {Api.ShardView} shard
 * @param {State} state */
function showForecast(shard, { cluster }) {
  requireServing(shard);
  return showShardForecast(shard.id, cluster.unixMs);
}

/** @param {Api.ShardView} shard */
async function showWhy(shard) {
  requireServing(shard);
  /** @type {Api.WhyView} */
  const why = await read(`why/${shard.id}`);
  show('why', ...why.sentences.map(sentence => element('p', {}, ...withCode(sentence))));
}

/** @param {Api.ShardView} shard */
function requireServing({ id, isAvailable }) {
  if (!isAvailable) throw new Error(`shard ${id} is not serving requests`);
}
