import { read } from '../api.js';
import { element, show, table } from '../elements.js';
import { bytes, count, milliseconds, moment, span } from '../format.js';
import { colored, link, note, withCode } from '../text.js';

const COLUMNS = [
  ['Tenant', 'name'], ['Served', 'number'], ['Demand', 'number'], ['Maximum', 'number'], ['Expected peak', 'number'],
  ['p99', 'number'], ['Delay per second', 'number'], ['Stored', 'number'], ['Quota', 'number'], ['Full at'],
];

/** @returns {import('../panels.js').Page} */
export default () => ({ title: 'Tenants', panels: [{ id: 'tenants', refresh: showTenants }] });

async function showTenants() {
  /** @type {Api.TenantView[]} */
  const tenants = await read('tenants');
  if (tenants.length === 0) {
    show('tenants', element('p', {}, ...withCode('The policy defines no tenants. Add them with `ctl policy set`.')));
    return;
  }
  show('tenants', tenantTable(tenants), note('Rates are in units per second for the whole cluster. Demand includes '
    + 'what was delayed or rejected, and the delay is summed over all connections.'));
}

/** @param {Api.TenantView[]} tenants */
export const tenantTable = tenants => table(
  COLUMNS, tenants, (/** @type {Api.TenantView} */ tenant) => tenant.name, cellsOf);

/** @param {Api.TenantView} tenant */
function cellsOf({ name, use, unitsMax, peakUnits, unitsMaxUnixMs, bytesMax, bytesMaxUnixMs }) {
  const isFull = (use?.storedBytes ?? 0) >= (bytesMax ?? Infinity);
  return [
    link(`/tenants/${encodeURIComponent(name)}`, name), count(use?.servedUnits), count(use?.demandUnits),
    count(unitsMax), colored(unitsMaxUnixMs ? 'warning' : '', count(peakUnits)), milliseconds(use?.requestMsP99),
    span(use && 1000 * use.delaySeconds), colored(isFull ? 'error' : '', bytes(use?.storedBytes)), bytes(bytesMax),
    bytesMaxUnixMs ? colored('warning', moment(bytesMaxUnixMs)) : '–',
  ];
}
