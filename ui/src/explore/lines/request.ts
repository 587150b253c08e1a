// The request of a line of an access log, as rows show it.
import type { Entry } from '../../api';
import { accessFields } from '../fields/access';
import { headerOf } from './header';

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
  const { from, source } = headerOf(text.slice(0, request.index + 1));
  const before = text.slice(from, request.index);
  if (!/\] $/.test(before) && /[a-z]{2} [a-z]{2}/i.test(before)) return null;
  const known = ['-', ...fields.values()];
  const others = `${source} ${before} ${text.slice(request.index + all.length)}`
    .match(/\[[^\]]*\]|"[^"]*"|\S+/g)
    ?.filter((word) => !known.includes(word.replace(/^(rt|request_time)=|"|:\d+$/g, '')))
    .filter((word) => !/^\[.*\d:\d\d:\d/.test(word));
  // All browsers begin their names alike.
  const agent = user_agent?.replace('Mozilla/5.0 ', '');
  const rest = [agent, ...(others ?? [])].filter((word) => word && word !== '-').join(' ');
  return { status, method, target, duration, client, rest };
}
