// The delay, the bandwidth and the traffic between the zones.
import { read } from './api.js';
import { show, table } from './elements.js';
import { bytes, milliseconds } from './format.js';
import { colored, note } from './text.js';

const COLUMNS = [['From', 'name'], ['To'], ['Round trip', 'number'], ['Bandwidth', 'number'],
  ['Replication', 'number'], ['Forwarding', 'number'], ['Copies', 'number'], ['Other', 'number']];

/** @returns {Promise<void>} */
export async function showTopology() {
  /** @type {Api.TopologyView} */
  const { zones, links, lossTolerance } = await read('topology');
  const names = new Map(zones.map(({ zone, region }) =>
    [zone, `${zone || '(none)'}${region ? ` (${region})` : ''}`]));
  const kind = lossTolerance?.fatalLosses.length ? 'warning' : 'ok';
  show('topology', lossTolerance ? note(colored(kind, lossTolerance.summary)) : null,
    links.length === 0 ? note('No link between two nodes has been measured.') : table(
      COLUMNS, links, (/** @type {Api.ZoneLinkView} */ link) => `link ${link.from} ${link.to}`,
      (/** @type {Api.ZoneLinkView} */ link) => [
        ...[link.from, link.to].map(zone => names.get(zone) ?? (zone || '(none)')), milliseconds(link.roundTripMs),
        ...[link.bandwidthBytesPerSecond, link.replicationBytesPerSecond, link.forwardingBytesPerSecond,
          link.copyBytesPerSecond, link.otherBytesPerSecond].map(rate => (rate == null ? '–' : `${bytes(rate)}/s`)),
      ]));
}
