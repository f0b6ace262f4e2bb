// A chart over time, drawn by uPlot. It shows the values and events under the pointer or the keyboard's cursor.
import { colorOf, plotOptions } from './plot.js';
import { element } from './elements.js';
import { moment } from './format.js';
import { zoomHash } from './range.js';
import { isMeasured } from './series.js';

/** @typedef {{ name: string, points: import('./series.js').Point[], color: string,
 *   style?: 'dashed' | 'upper' | 'lower' }} Line The range between an upper and a lower line is filled. */
/** @typedef {object} ChartSpec
 * @property {string} title
 * @property {(value: number) => string} format
 * @property {number} topMin The axis reaches at least this value, so that noise stays flat.
 * @property {Line[]} lines
 * @property {{ fromMs: number, toMs: number }} period
 * @property {Api.EventView[]} events
 * @property {boolean} [isFixed] The chart has a period of its own, and cannot be zoomed. */

const KEYBOARD_STEPS = 60;
const EVENT_REACH_PIXELS = 6;
const EVENTS_SHOWN = 3;

/** @type {Map<string, Chart>} */
const charts = new Map();

/** Draws the charts of a panel, or updates them.
 * @param {string} id
 * @param {ChartSpec[]} specs */
export function showCharts(id, specs) {
  const place = /** @type {HTMLElement} */ (document.getElementById(id));
  place.classList.add('charts');
  specs.forEach((spec, i) => {
    const chart = charts.get(`${id} ${i}`) ?? new Chart(place, spec);
    charts.set(`${id} ${i}`, chart);
    chart.update(spec);
  });
}

class Chart {
  #spec;
  #caption = element('figcaption');
  #tip = element('div', { class: 'tip', role: 'status', hidden: '' });
  #empty = element('p', { class: 'note empty' }, 'No data in this range');
  #area = element('div', { class: 'plot', tabindex: 0, role: 'group' }, this.#empty, this.#tip);
  #lineNames = '';
  /** @type {uPlot | undefined} */
  #plot;

  /** @param {HTMLElement} place
   * @param {ChartSpec} spec */
  constructor(place, spec) {
    this.#spec = spec;
    place.append(element('figure', {}, this.#caption, this.#area));
    new ResizeObserver(() => this.#plot?.setSize(this.#size())).observe(this.#area);
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#plot?.redraw());
    this.#area.addEventListener('keydown', (/** @type {KeyboardEvent} */ event) => this.#moveCursor(event));
    this.#area.addEventListener('blur', () => this.#plot?.setCursor({ left: -10, top: -10 }));
  }

  /** @param {ChartSpec} spec */
  update(spec) {
    const { title, lines, period: { fromMs, toMs } } = this.#spec = spec;
    const names = JSON.stringify([title, lines.map(line => line.name)]);
    if (names !== this.#lineNames) this.#create();
    this.#lineNames = names;
    this.#plot?.setData(window.uPlot.join(lines.map(({ points }) =>
      [points.map(point => (point.unixMs + point.endMs) / 2), points.map(point => point.value)])));
    this.#empty.hidden = lines.some(line =>
      line.points.some(point => isMeasured(point) && point.endMs > fromMs && point.unixMs < toMs));
  }

  #create() {
    const { title, lines } = this.#spec;
    const keys = lines.length === 1 ? [] : lines.filter(line => line.style !== 'lower' && line.style !== 'upper');
    this.#caption.replaceChildren(element('strong', {}, title), ...keys.map(line => keyOf(line, line.name)));
    this.#area.ariaLabel = `Chart: ${title}. The arrow keys show its values.`;
    this.#plot?.destroy();
    this.#plot = new window.uPlot({
      ...plotOptions(() => this.#spec),
      ...this.#size(),
      hooks: {
        drawAxes: [plot => this.#drawEvents(plot)],
        setCursor: [plot => this.#showValues(plot)],
        setSelect: [zoomToSelection],
      },
    }, [[], ...lines.map(() => [])], this.#area);
  }

  #size() {
    return { width: Math.max(100, this.#area.clientWidth), height: Math.max(100, this.#area.clientHeight) };
  }

  #events() {
    const { events, period } = this.#spec;
    return events.filter(event => event.unixMs >= period.fromMs && event.unixMs <= period.toMs);
  }

  /** @param {uPlot} plot */
  #drawEvents(plot) {
    const { ctx: pen, bbox: { top, height } } = plot;
    const size = 4 * devicePixelRatio;
    const [usual, severe] = [colorOf('faint'), colorOf('hurts')];
    pen.save();
    for (const { unixMs, severity } of this.#events()) {
      const x = Math.round(plot.valToPos(unixMs, 'x', true));
      pen.fillStyle = severity === 'info' ? usual : severe;
      pen.fill(new Path2D(`M${x} ${top} l${-size} ${-2 * size} h${2 * size} z`));
      if (severity !== 'info') pen.fillRect(x, top, 1, height);
    }
    pen.restore();
  }

  /** @param {uPlot} plot */
  #showValues(plot) {
    const { left = -1 } = plot.cursor;
    this.#tip.hidden = left < 0 || !this.#area.matches(':hover, :focus-visible');
    if (this.#tip.hidden) return;
    const { lines, format } = this.#spec;
    const unixMs = plot.posToVal(left, 'x');
    const near = this.#events().filter(event => Math.abs(plot.valToPos(event.unixMs, 'x') - left) < EVENT_REACH_PIXELS);
    this.#tip.classList.toggle('left', left > plot.over.clientWidth / 2);
    this.#tip.replaceChildren(element('strong', {}, `${moment(unixMs)} UTC`),
      ...lines.map(line => {
        const value = line.points.find(point => point.unixMs <= unixMs && unixMs < point.endMs)?.value;
        return keyOf(line, `${line.name}: ${value == null ? 'no data' : format(value)}`);
      }),
      ...near.slice(-EVENTS_SHOWN).map(event => element('span', {}, `▼ ${event.text}`)),
      near.length > EVENTS_SHOWN ? `and ${near.length - EVENTS_SHOWN} more events` : '');
  }

  /** @param {KeyboardEvent} event */
  #moveCursor(event) {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!direction || event.altKey || !this.#plot) return;
    event.preventDefault();
    const { over: { clientWidth: width }, cursor: { left = -1 } } = this.#plot;
    const next = (left < 0 ? width : left) + direction * width / KEYBOARD_STEPS;
    this.#plot.setCursor({ left: Math.min(width - 1, Math.max(0, next)), top: 0 });
  }
}

/** @param {uPlot} plot */
function zoomToSelection(plot) {
  const { left, width } = plot.select;
  if (width > 0) location.hash = zoomHash(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'));
  plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
}

/** @param {Line} line
 * @param {string} text */
function keyOf({ color }, text) {
  const key = element('span', { class: 'series' }, text);
  key.style.setProperty('--series', `var(--${color})`);
  return key;
}
