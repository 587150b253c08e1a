// The request of an entry, as rows show it.
import type { Entry } from '../../api';
import { seconds } from '../../units';
import { accessFields } from '../fields/access';
import { plain } from './ansi';
import { headerOf, meaningOf, saidBy } from './message';

export interface Request {
  status: string;
  method: string;
  // target is the path with its query.
  target: string;
  duration?: string;
  client?: string;
  // rest is the user agent, and all that is no field of access logs.
  rest: string;
}

// requestIn lays out a line with a quoted request, given the entry that has it. It returns null for other lines, also
// for sentences that quote a request.
export function requestIn(text: string, entry: Entry): Request | null {
  const fields = accessFields(entry);
  const short = text.length < 10_000 && !text.trimEnd().includes('\n');
  const request = short && /"([A-Z]+) (\S+) HTTP\/[\d.]+" (\d{3})(?= )/.exec(text);
  if (!request) return null;
  const [all, method, target, status] = request;
  const { duration, client, user_agent } = Object.fromEntries(fields);
  const { from, source = '' } = headerOf(text.slice(0, request.index), entry);
  const before = text.slice(from, request.index);
  if (!/\] $/.test(before) && /[a-z]{2} [a-z]{2}/i.test(before)) return null;
  const known = ['-', ...fields.values()];
  const others = `${plain(source)} ${before} ${text.slice(request.index + all.length)}`
    .match(/\[[^\]]*\]|"[^"]*"|\S+/g)
    ?.filter((word) => !known.includes(word.replace(/^(rt|request_time)=|"|:\d+$/g, '')))
    .filter((word) => !/^\[.*\d:\d\d:\d/.test(word));
  // All browsers begin their names alike.
  const agent = user_agent?.replace('Mozilla/5.0 ', '');
  const rest = [agent, ...(others ?? [])].filter((word) => word && word !== '-').join(' ');
  return { status, method, target, duration, client, rest };
}

// requestInFields returns the parts of a request that fields or attributes have, and these fields. Parts
// that have a column are left out, as are those in a message that names the path. A lone part, or a duration without
// a unit, needs its name and so stays a field.
export function requestInFields(entry: Entry, columns: string[], message = '') {
  const { request, duration } = meaningOf(entry);
  const rest = saidBy(entry)?.rest ?? [];
  const { method = '', path = '', status = '' } = request ?? {};
  const words = message.split(/[\s"(),]+/);
  const namesPath = path !== '' && words.some((word) => word.split('?')[0] === path);
  const inMessage = (value: string) => namesPath && words.includes(value.replace(' ', ''));
  const isRepeated = (value: string) => (value === method || value === path) && inMessage(value);
  // The line and the metadata may have different values under one name.
  const isPart = (name: string, value: string) =>
    request?.fields?.includes(name) && [method, path, String(status)].includes(value);
  const fields = rest.filter(([name, value]) => isPart(name, value) || isRepeated(value));
  if (!fields.length || [method, path, status].filter(Boolean).length < 2) return;

  const withQuery = path && rest.find(([, value]) => value.startsWith(`${path}?`));
  if (withQuery) fields.push(withQuery);
  const target = withQuery ? withQuery[1] : path;
  const inColumns = fields.filter(([name]) => columns.includes(name)).map(([, value]) => value);
  const part = (value: string) => (inColumns.includes(value) || inMessage(value) ? '' : plain(value));
  const timed = rest.find(
    ([name, value]) => name === duration?.field && value === duration.value && !columns.includes(name),
  );
  const took = timed && duration?.seconds !== undefined ? seconds(duration.seconds) : '';
  return {
    parts: { method: part(method), target: part(target), status: part(String(status)), took: part(took) },
    fields: [...fields, ...(timed && took ? [timed] : [])],
  };
}
