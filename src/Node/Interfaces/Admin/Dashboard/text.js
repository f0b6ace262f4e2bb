// Small pieces of content that many panels use.
import { element } from './elements.js';

/** @typedef {string | Node | null | undefined} Content */

/** @param {Content[]} content */
export const note = (...content) => element('p', { class: 'note' }, ...content);

/** @type {(kind: string, ...content: Content[]) => HTMLElement} */
export const colored = (kind, ...content) => element('span', { class: kind }, ...content);

/** A link to another page, which keeps the selected time range.
 * @type {(path: string, text: string, attributes?: object) => HTMLElement} */
export const link = (path, text, attributes) => element('a', { href: path + location.hash, ...attributes }, text);

/** @param {string} name */
export const nodeLink = name => link(`/nodes/${encodeURIComponent(name)}`, name);

/** @param {number} id */
export const shardLink = id => link(`/shards/${id}`, `${id}`, { 'aria-label': `Shard ${id}` });

/** @param {Content[]} items */
export const commaList = items => element('span', {}, ...items.flatMap(item => [', ', item]).slice(1));

/** Shows the parts between backticks as code.
 * @param {string} sentence */
export const withCode = sentence => sentence.split('`').map((part, i) => (i % 2 ? element('code', {}, part) : part));

/** A row of labelled values.
 * @param {[string, Content][]} pairs */
export const facts = pairs => element('dl', { class: 'facts' },
  ...pairs.map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, value))));

/** @param {string[]} nodes */
export const missingNote = nodes => (nodes.length === 0 ? null : element(
  'p', { class: 'note warning' }, `Nodes that did not respond are not included: ${nodes.join(', ')}.`));

/** @param {string} label
 * @returns {HTMLInputElement} */
export const searchBox = label => element('input', { type: 'search', placeholder: label, 'aria-label': label });

/** @param {string} label
 * @param {string[]} options
 * @returns {HTMLSelectElement} */
export const choice = (label, options) =>
  element('select', { 'aria-label': label }, ...options.map(option => element('option', {}, option)));
