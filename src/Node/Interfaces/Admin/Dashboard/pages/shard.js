import { read } from '../api.js';
import { namesDown } from '../current.js';
import { element, show, table } from '../elements.js';
import { showShardForecast } from '../forecast.js';
import { bytes, count, latency } from '../format.js';
import { historyPanel, SHARD_MEASURES } from '../history.js';
import { movesPanel } from '../moves.js';
import { rangePanel } from '../range.js';
import { moveButton, readShards, requestsOf, stateOf } from '../shards.js';
import { colored, facts, nodeLink } from '../text.js';

/** @typedef {import('../panels.js').State} State */

/** @param {string} parameter
 * @returns {import('../panels.js').Page} */
export default function shardPage(parameter) {
  const id = /^\d{1,9}$/.test(parameter) ? Number(parameter) : 0;
  /** @param {{ shard?: number, kind: string }} what */
  const concerns = ({ shard, kind }) => shard === id || kind === 'node';
  /** @type {(task: (shard: Api.ShardView, state: State) => unknown) => (state: State) => Promise<unknown>} */
  const withShard = task => async state => {
    const [shard] = await readShards(state.nodes, [id]);
    if (!shard) throw new Error(`the cluster has no shard ${parameter}; a split or merge may have replaced it`);
    return task(shard, state);
  };
  return {
    title: `Shard ${parameter}`,
    panels: [
      { id: 'totals', everyMs: 1000, refresh: withShard(showFacts) },
      { id: 'replicas', title: 'Replicas', refresh: withShard(showReplicas) },
      rangePanel,
      historyPanel(SHARD_MEASURES, () => ({ kind: 'shard', id, concerns })),
      { id: 'forecast', title: 'Forecast', refresh: withShard(showForecast) },
      { id: 'why', title: 'Why the shard is here', refresh: withShard(showWhy) },
      movesPanel(concerns),
    ],
  };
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
  show('why', ...why.sentences.map(sentence => element('p', {}, sentence)));
}

/** @param {Api.ShardView} shard */
function requireServing({ id, isAvailable }) {
  if (!isAvailable) throw new Error(`shard ${id} is not serving requests`);
}
