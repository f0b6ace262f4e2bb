// The slow log of all nodes. Its arguments and client names are user data, and are only ever set as text.
import { readOr } from './api.js';
import { element, show, table } from './elements.js';
import { milliseconds, moment } from './format.js';
import { missingNote, note } from './text.js';

/** @typedef {{ node: string, id: number, unixMs: number, durationMs: number, arguments: string[], client: string,
 *   clientName: string }} Entry */

const FORBIDDEN = 403;
const ENTRIES_SHOWN = 10;
const CHARACTERS_SHOWN = 120;
const COLUMNS = [['Command', 'key'], ['Duration', 'number'], ['Time'], ['Node'], ['Client']];

/** @returns {Promise<void>} */
export async function showSlowLog() {
  /** @type {{ entries: Entry[], missingNodes: string[] } | null} */
  const log = await readOr(`slowlog?limit=${ENTRIES_SHOWN}`, FORBIDDEN);
  if (!log) return show('slow-log', note('The slow log is hidden, because you may not run SLOWLOG GET.'));
  const { entries, missingNodes } = log;
  return show('slow-log',
    entries.length === 0 ? note('No command has taken longer than slowlog-log-slower-than.')
      : table(COLUMNS, entries, (/** @type {Entry} */ entry) => `${entry.node}/${entry.id}`, cellsOf),
    missingNote(missingNodes));
}

/** @param {Entry} entry
 * @returns {(string | HTMLElement)[]} */
function cellsOf(entry) {
  const command = entry.arguments.map(quoted).join(' ');
  const characters = [...command];
  const shown = characters.length > CHARACTERS_SHOWN
    ? `${characters.slice(0, CHARACTERS_SHOWN).join('')} …` : command;
  return [
    element('code', { title: command }, shown), milliseconds(entry.durationMs), moment(entry.unixMs), entry.node,
    entry.clientName ? `${entry.client} (${entry.clientName.slice(0, CHARACTERS_SHOWN)})` : entry.client,
  ];
}

/** Quotes an argument whose limits would not be clear otherwise.
 * @param {string} argument */
function quoted(argument) {
  return /^[^ "]+$/.test(argument) ? argument : `"${argument.replaceAll('"', '\\"')}"`;
}
