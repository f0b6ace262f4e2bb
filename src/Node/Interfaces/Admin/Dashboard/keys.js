// The hottest and the biggest keys. Their names are user data, and are only ever set as text.
import { read } from './api.js';
import { element, show, table } from './elements.js';
import { bytes, clock, count } from './format.js';
import { missingNote, nodeLink, note, shardLink } from './text.js';

/** @typedef {{ name?: string, isTruncated: boolean, slot: number, shard: number }} Key */
/** @typedef {{ key: Key, node: string, readsPerSecond: number, writesPerSecond: number, share: number }} HotKey */
/** @typedef {{ key: Key, node: string, bytes: number }} BigKey */

const KEYS_SHOWN = 10;
const KEY_COLUMNS = [['Key', 'key'], ['Shard', 'number'], ['Node']];

/** @returns {Promise<void>} */
export async function showHotKeys() {
  /** @type {{ windowSeconds: number, keys: HotKey[], missingNodes: string[] }} */
  const { windowSeconds, keys, missingNodes } = await read(`keys/hot?limit=${KEYS_SHOWN}`);
  const columns = [...KEY_COLUMNS, ['Reads/s', 'number'], ['Writes/s', 'number'], ['Share of node', 'number']];
  const rows = keys.map(row => [
    ...cellsOf(row), count(row.readsPerSecond), count(row.writesPerSecond), `${(100 * row.share).toFixed(1)} %`]);
  const empty = `No key stands out among the requests of the last ${windowSeconds} seconds.`;
  show('hot-keys', tableOf(columns, rows, empty), missingNote(missingNodes));
}

/** Scans every shard, so it runs only on request.
 * @returns {Promise<void>} */
export async function showBigKeys() {
  show('big-keys', note('Scanning …'));
  try {
    /** @type {{ keys: BigKey[], scanningNodes: string[], missingNodes: string[] }} */
    let found;
    // A node that is scanning holds each request for a moment.
    do found = await read(`keys/big?limit=${KEYS_SHOWN}`);
    while (found.scanningNodes.length > 0);
    const rows = found.keys.map(row => [...cellsOf(row), bytes(row.bytes)]);
    const shown = tableOf([...KEY_COLUMNS, ['Size', 'number']], rows, 'No keys were found.');
    show('big-keys', shown, note(`Scanned at ${clock(Date.now())}.`), missingNote(found.missingNodes));
  } catch (problem) {
    const reason = problem instanceof Error ? problem.message : problem;
    show('big-keys', element('p', { class: 'problem' }, `The scan failed: ${reason}.`));
  }
}

/** @param {HotKey | BigKey} row
 * @returns {(string | HTMLElement)[]} */
function cellsOf({ key, node }) {
  const name = key.name === undefined
    ? element('em', {}, 'hidden, because you may not read this key')
    : element('code', {}, key.isTruncated ? `${key.name} …` : key.name);
  return [name, shardLink(key.shard), nodeLink(node)];
}

/** @param {string[][]} columns
 * @param {(string | HTMLElement)[][]} rows
 * @param {string} empty
 * @returns {HTMLElement} */
function tableOf(columns, rows, empty) {
  return rows.length === 0 ? note(empty) : table(columns, rows, () => null, (/** @type {unknown[]} */ row) => row);
}
