// Elements of the page. Text is only ever set as text: names and reasons come from the cluster.

const SVG = 'http://www.w3.org/2000/svg';

export function element(name, attributes = {}, ...children) {
  return filled(document.createElement(name), attributes, children);
}

export function drawing(name, attributes = {}, ...children) {
  return filled(document.createElementNS(SVG, name), attributes, children);
}

/** @param columns [heading, class of its cells] each. @param keyOf Tells a row from others while the table changes.
 * @param cellsOf Text, elements, or null for an empty cell; those without a column are left out. */
export function table(columns, items, keyOf, cellsOf) {
  // A narrow page lays the rows out as cards; the roles keep it a table for screen readers.
  const head = columns.map(([heading, kind]) =>
    element('th', { scope: 'col', role: 'columnheader', class: kind }, heading));
  const cell = (content, [heading, kind]) =>
    element('td', { role: 'cell', class: kind, 'data-heading': heading }, content);
  const body = items.map(item => {
    const cells = cellsOf(item);
    return element(
      'tr', { role: 'row', 'data-key': keyOf(item) }, ...columns.map((column, i) => cell(cells[i], column)));
  });
  return element('table', { role: 'table' },
    element('thead', { role: 'rowgroup' }, element('tr', { role: 'row' }, ...head)),
    element('tbody', { role: 'rowgroup' }, ...body));
}

/** Shows something in a part of the page. What is there already stays: the focus, a selection, a click that has only
 * begun. */
export function show(id, ...content) {
  const focused = document.activeElement;
  fill(document.getElementById(id), [...element('div', {}, ...content).childNodes]);
  if (focused.isConnected && focused !== document.activeElement) focused.focus();
}

function filled(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value != null) made.setAttribute(name, value);
  }
  made.append(...children.filter(child => child != null));
  return made;
}

const keyOf = node => node.dataset?.key;

function fill(place, wanted) {
  const keys = new Set(wanted.map(keyOf));
  for (const child of [...place.children])
    if (keyOf(child) && !keys.has(keyOf(child))) child.remove();
  const keyed = new Map([...place.children].map(child => [keyOf(child), child]));
  wanted.forEach((next, i) => {
    const there = keyOf(next) ? keyed.get(keyOf(next)) : place.childNodes[i];
    const isSame = there?.nodeName === next.nodeName && keyOf(there) === keyOf(next);
    if (isSame) liken(there, next);
    const now = isSame ? there : next;
    if (place.childNodes[i] !== now) place.insertBefore(now, place.childNodes[i] ?? null);
  });
  while (place.childNodes.length > wanted.length) place.lastChild.remove();
}

function liken(node, next) {
  if (node.nodeType === Node.TEXT_NODE) {
    if (node.data !== next.data) node.data = next.data;
    return;
  }
  for (const { name } of [...node.attributes])
    if (!next.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of next.attributes) {
    if (node.getAttribute(name) === value) continue;
    // The page's policy lets scripts set styles, but not as an attribute.
    if (name === 'style') node.style.cssText = value;
    else node.setAttribute(name, value);
  }
  fill(node, [...next.childNodes]);
}
