// Decides which measurements are current. The API also returns the last ones of a node that has failed.

/** The same limits as in UtilizationView and DemandView. */
const [NODE_AGE_MS_MAX, SHARD_AGE_MS_MAX] = [5000, 30_000];

/** @param {Api.NodeView} node */
export const loadOf = ({ utilization }) =>
  (utilization && utilization.ageMs <= NODE_AGE_MS_MAX ? utilization : undefined);

/** Only the controller records changes of leadership.
 * @param {Api.NodeView[]} nodes */
export const hasController = nodes => nodes.some(node => node.isMetaLeader && node.state !== 'down');

/** @param {Api.NodeView[]} nodes */
export const namesDown = nodes => new Set(nodes.filter(node => node.state === 'down').map(node => node.name));

/** Returns the shard without a leader that cannot serve, and without a demand that is out of date.
 * @param {Api.ShardView} shard
 * @returns {Api.ShardView} */
export function currentShard(shard) {
  const { isAvailable } = shard;
  const demand = isAvailable && shard.demand && shard.demand.ageMs <= SHARD_AGE_MS_MAX ? shard.demand : undefined;
  return { ...shard, leader: isAvailable ? shard.leader : undefined, demand };
}
