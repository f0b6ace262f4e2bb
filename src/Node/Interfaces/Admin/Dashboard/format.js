// Numbers and times for people, in the same units as in `shardstore ctl`. All times are in UTC.

/** @typedef {(value: number | null | undefined) => string} Format */

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** @param {number} value */
const digits = value => `${Number(value.toFixed(value >= 100 ? 0 : value >= 10 ? 1 : 2))}`;

/** @type {(format: (value: number) => string) => Format} */
const orDash = format => value => (value == null ? '–' : format(value));

export const percent = orDash(share => `${Math.round(100 * share)} %`);

export const milliseconds = orDash(ms => `${digits(ms)} ms`);

/** Without requests there is no latency, which the API reports as 0.
 * @param {{ requestMsP99: number } | undefined} load */
export const latency = load => milliseconds(load?.requestMsP99 || null);

export const count = orDash(value => {
  if (value >= 1e6) return `${digits(value / 1e6)} M`;
  return value >= 1e4 ? `${digits(value / 1e3)} k` : digits(value);
});

export const bytes = orDash(value => {
  const unit = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${digits(value / 1024 ** unit)} ${BYTE_UNITS[unit]}`;
});

export const span = orDash(ms => {
  const seconds = ms / 1000;
  if (seconds < 120) return `${seconds < 10 ? digits(seconds) : Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172_800 ? `${digits(seconds / 3600)} h` : `${digits(seconds / 86_400)} d`;
});

/** A probability is never rounded to impossible or certain.
 * @param {number} probability */
export function chance(probability) {
  if (probability > 0 && probability < 0.01) return 'under 1 %';
  return probability > 0.99 && probability < 1 ? 'over 99 %' : percent(probability);
}

/** @type {(number: number, noun: string) => string} */
export const plural = (number, noun) => `${number} ${noun}${number === 1 ? '' : 's'}`;

/** Turns an identifier such as CatchingUp into words.
 * @param {string} identifier */
export const words = identifier => identifier.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase();

/** @param {number} unixMs */
export const clock = unixMs => new Date(unixMs).toISOString().slice(11, 19);

/** @param {number} unixMs */
export const day = unixMs => new Date(unixMs).toISOString().slice(5, 10);

/** The time, with the date unless it is today.
 * @param {number} unixMs */
export const moment = unixMs => (day(unixMs) === day(Date.now()) ? clock(unixMs) : `${day(unixMs)} ${clock(unixMs)}`);

/** What moves where: "leadership of shard 7, n1 to n2".
 * @param {{ kind: string, shard: number, from: string, to: string }} what */
export function move({ kind, shard, from, to }) {
  if (kind === 'addReplica') return `new replica of shard ${shard} on ${to}`;
  if (kind === 'removeReplica') return `removal of shard ${shard} from ${from}`;
  return `${kind === 'leaderTransfer' ? 'leadership of shard' : 'shard'} ${shard}, ${from} to ${to}`;
}
