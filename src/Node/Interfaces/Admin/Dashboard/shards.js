// The table of shards, which can be searched and sorted.
import { actionButton, withActions } from './actions.js';
import { read } from './api.js';
import { currentShard, namesDown } from './current.js';
import { show, table } from './elements.js';
import { bytes, count, latency } from './format.js';
import { byClusterSize } from './panels.js';
import { choice, colored, commaList, nodeLink, note, searchBox, shardLink } from './text.js';

const COLUMNS = [['Shard', 'name'], ['State'], ['Slots'], ['Leader'], ['Replicas'], ['Requests/s', 'number'],
  ['Latency, p99', 'number'], ['Size', 'number']];

/** @param {Api.ShardView} shard */
export const requestsOf = ({ demand }) => demand && demand.readsPerSecond + demand.writesPerSecond;

/** @type {Record<string, (shard: Api.ShardView, down: Set<string>) => number>} */
const ORDERS = {
  'Problems first': (shard, down) => (shard.isAvailable ? -replicasDown(shard, down) : -Number.MAX_SAFE_INTEGER),
  'Busiest first': shard => -(requestsOf(shard) ?? 0),
  'Slowest first': shard => -(shard.demand?.requestMsP99 ?? 0),
  'Largest first': shard => -(shard.demand?.sizeBytes ?? 0),
};

/** @param {number[]} [ids] All shards are read unless some are named. */
export async function readShards(ids) {
  /** @type {Api.ShardView[]} */
  const shards = await read(ids ? `shards?shards=${ids}` : 'shards');
  return shards.map(currentShard);
}

/** @param {string} title
 * @param {(shard: Api.ShardView) => boolean} isListed
 * @returns {import('./panels.js').PanelSpec} */
export function shardsPanel(title, isListed = () => true) {
  const search = searchBox('Shard number or node');
  const order = choice('Order', Object.keys(ORDERS));
  const rows = choice('Rows', ['10 rows', '100 rows', '1000 rows']);
  /** @param {import('./panels.js').State} state */
  async function refresh({ nodes }) {
    const all = (await readShards()).filter(isListed);
    const [down, wanted, rank] = [namesDown(nodes), search.value.trim(), ORDERS[order.value]];
    const found = all.filter(({ id, replicas }) =>
      `${id}`.startsWith(wanted) || replicas.some(replica => replica.node === wanted));
    const shown = found.sort((a, b) => rank(a, down) - rank(b, down)).slice(0, parseInt(rows.value));
    show('shards', table(withActions(COLUMNS), shown, (/** @type {Api.ShardView} */ shard) => shard.id,
      (/** @type {Api.ShardView} */ shard) => cellsOf(shard, down)),
    note(`Showing ${shown.length} of ${all.length} shards.`));
  }
  return { id: 'shards', title, controls: [search, order, rows], everyMs: byClusterSize, refresh };
}

/** @param {Api.ShardView} shard
 * @param {Set<string>} down */
export function stateOf(shard, down) {
  const [all, lost] = [shard.replicas.length, replicasDown(shard, down)];
  if (!shard.isAvailable) return colored('problem', 'unavailable');
  if (lost > 0) return colored('warning', `serving with ${all - lost} of ${all} replicas`);
  return colored('ok', shard.migrationId ? 'serving and moving' : 'serving');
}

/** @param {Api.ShardView} shard */
export const moveButton = ({ id, isAvailable }) =>
  (isAvailable ? actionButton('migrate', 'Move …', `${id}`, `shard ${id}`) : null);

/** @type {(shard: Api.ShardView, down: Set<string>) => number} */
const replicasDown = (shard, down) => shard.replicas.filter(replica => down.has(replica.node)).length;

/** @param {Api.ShardView} shard
 * @param {Set<string>} down */
function cellsOf(shard, down) {
  const { id, firstSlot, lastSlot, leader, replicas, demand } = shard;
  return [
    shardLink(id), stateOf(shard, down), `${firstSlot}–${lastSlot}`, leader ? nodeLink(leader) : 'none',
    commaList(replicas.map(({ node }) => (down.has(node) ? colored('problem', `${node} (down)`) : node))),
    count(requestsOf(shard)), latency(demand), bytes(demand?.sizeBytes), moveButton(shard),
  ];
}
