// The overview fits on one screen, and reads nothing that grows with the number of shards.
import { readIfKnown } from '../api.js';
import { hasController, loadOf } from '../current.js';
import { show } from '../elements.js';
import { eventTable, limitEvents, readEvents, recordingNote } from '../events.js';
import { bytes, count, milliseconds, span } from '../format.js';
import { historyPanel, MEASURES } from '../history.js';
import { nodeTable } from '../nodes.js';
import { outlookOf } from '../outlook.js';
import { rangePanel } from '../range.js';
import { sum } from '../series.js';
import { colored, facts, link, note } from '../text.js';

/** @typedef {import('../panels.js').State} State */

const [NODES_SHOWN, EVENTS_SHOWN, EVENTS_READ] = [3, 6, 100];

/** @returns {import('../panels.js').Page} */
export default function overview() {
  limitEvents(EVENTS_READ);
  return {
    title: 'Overview',
    panels: [
      { id: 'totals', everyMs: 0, refresh: showTotals },
      rangePanel,
      historyPanel([MEASURES.requests, MEASURES.latency, MEASURES.cpu]),
      { id: 'nodes', title: 'Nodes', everyMs: 1000, refresh: showNodes },
      { id: 'events', title: 'Recent events', refresh: showEvents },
    ],
  };
}

/** @param {State} state */
function showTotals({ cluster, nodes }) {
  const loads = nodes.flatMap(node => loadOf(node) ?? []);
  const serving = cluster.shardCount - cluster.shardsWithoutLeader;
  const busy = serving === 0 ? [] : loads.filter(load => load.opsPerSecond > 0);
  /** @type {(part: number, all: number) => HTMLElement} */
  const ratio = (part, all) => colored(part < all ? 'problem' : '', `${part} of ${all}`);
  show('totals', facts([
    ['Nodes reporting', ratio(loads.length, cluster.nodeCount)],
    ['Shards serving', ratio(serving, cluster.shardCount)],
    ['Under-replicated', colored(cluster.shardsUnderReplicated ? 'warning' : '', count(cluster.shardsUnderReplicated))],
    ['Backup age', backupAge(cluster)],
    ['Requests/s', count(sum(busy.map(load => load.opsPerSecond)))],
    ['Highest latency, p99', milliseconds(busy.length > 0 ? Math.max(...busy.map(load => load.requestMsP99)) : null)],
    [loads.length < nodes.length ? 'Stored on reporting nodes' : 'Stored, with replicas',
      bytes(sum(loads.map(load => load.storedBytes)))],
    ['On disk', bytes(sum(loads.map(load => load.diskBytes ?? 0)) || undefined)],
    ['Moves in progress', hasController(nodes) ? `${cluster.migrationsRunning}` : '–'],
  ]));
}

/** @param {Api.ClusterView} cluster */
function backupAge({ backupAgeSeconds, problems = [] }) {
  const isBehind = problems.some(({ kind }) => kind === 'backupBehind' || kind === 'backupDiverged');
  return backupAgeSeconds == null ? link('/backups', 'not running')
    : colored(isBehind ? 'problem' : '', span(1000 * backupAgeSeconds));
}

/** @param {State} state */
async function showNodes({ cluster, nodes }) {
  /** @param {Api.NodeView} node */
  const concern = node => loadOf(node)?.cpuShare ?? Number.MAX_SAFE_INTEGER;
  const isPart = nodes.length > NODES_SHOWN;
  const shown = isPart ? nodes.toSorted((a, b) => concern(b) - concern(a)).slice(0, NODES_SHOWN) : nodes;
  const forecasts = await Promise.all(shown.filter(node => hasController(nodes) && loadOf(node))
    .map(node => readIfKnown(`forecasts/nodes/${encodeURIComponent(node.name)}?parts=0`)));
  show('nodes', nodeTable(shown, forecasts.filter(Boolean), true), outlookOf(cluster),
    isPart ? note('These nodes are down or the busiest. ', link('/nodes', `All ${nodes.length} nodes`)) : null);
}

/** @param {State} state */
async function showEvents({ nodes }) {
  const warning = recordingNote(nodes);
  show('events', warning, eventTable((await readEvents()).slice(warning ? 1 - EVENTS_SHOWN : -EVENTS_SHOWN)));
}
