// The health of the replicas in each zone, and what the failure of a zone would cause.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { count } from './format.js';
import { colored } from './text.js';

/** @typedef {{ zone: string, nodes: string[], nodesDown: string[], leaders: number, replicas: number,
 *   replicasInSync: number, replicasBehind: number, replicasUnreachable: number, lagEntriesMax: number,
 *   shardsAtRisk: number }} Zone */

const COLUMNS = [['Zone', 'name'], ['Nodes up'], ['Leaders', 'number'], ['Replicas in sync', 'number'],
  ['Catching up', 'number'], ['Unreachable', 'number'], ['If the zone fails']];

/** @returns {Promise<void>} */
export async function showZones() {
  /** @type {{ zones: Zone[], shardsUnknown: number }} */
  const { zones, shardsUnknown } = await read('replication');
  show('zones', table(COLUMNS, zones, (/** @type {Zone} */ zone) => `zone ${zone.zone}`,
    (/** @type {Zone} */ zone) => cellsOf(zone, shardsUnknown === 0)),
    shardsUnknown === 0 ? null : element(
      'p', { class: 'warning' }, `The state of ${shards(shardsUnknown)} is unknown, because no leader responded.`));
}

/** @param {Zone} zone
 * @param {boolean} areLeadersKnown
 * @returns {(string | HTMLElement)[]} */
function cellsOf(zone, areLeadersKnown) {
  const { nodes, nodesDown, replicas, replicasInSync, replicasBehind, replicasUnreachable, shardsAtRisk } = zone;
  const up = `${nodes.length - nodesDown.length} of ${nodes.length}`;
  return [
    zone.zone || '(none)',
    nodesDown.length === 0 ? up : colored('problem', `${up}; down: ${nodesDown.join(', ')}`),
    areLeadersKnown ? `${zone.leaders}` : '–',
    colored(replicasInSync === replicas ? 'ok' : 'warning', `${replicasInSync} of ${replicas}`),
    replicasBehind === 0 ? '0'
      : colored('warning', `${replicasBehind}, lag up to ${count(zone.lagEntriesMax)} entries`),
    replicasUnreachable === 0 ? '0' : colored('problem', `${replicasUnreachable}`),
    nodesDown.length === nodes.length ? colored('problem', 'it is already down')
      : shardsAtRisk === 0 ? 'no shard loses its quorum'
        : colored('warning', `no quorum for ${shards(shardsAtRisk)}`),
  ];
}

/** @param {number} number */
function shards(number) {
  return number === 1 ? '1 shard' : `${number} shards`;
}
