// The alerts that fire, for the navigation and the first page.
import { json, type Labels, labelNames, labelValues, ns } from '../api';
import { loadFeatures } from '../features';
import { inScope, scopeSelector } from '../home/scope';
import { quote, selectorOf } from '../logql';
import { endedUndelivered, undelivered } from '../messages.json';
import { orNone, usePoll } from '../operate/poll';

export interface Alert {
  labels: Labels;
  annotations: Labels;
  state: string;
  activeAt: string;
  value: string;
  // link shows the incident. lines is the query for the lines that the alert has counted, if there is one.
  link?: { expr: string; lines?: string; group?: string; from: string; to: string };
}

// isUndelivered tells the store's warning about notifications from its other warnings.
export const isUndelivered = (warning: string) => warning.startsWith(undelivered);

// wasUndelivered tells the warning about alerts that have ended without a notification.
export const wasUndelivered = (warning: string) => warning.startsWith(endedUndelivered);

// meets tells whether labels meet a matcher. It returns undefined if they lack its label.
function meets(labels: Labels, matcher: string): boolean | undefined {
  const [, name, operator, literal] = /^(\w+)(=~|!~|!=|=)(.*)/s.exec(matcher)!;
  if (!(name in labels)) return undefined;
  const value = literal[0] === '`' ? literal.slice(1, -1) : JSON.parse(literal);
  const same = operator[1] === '~' ? new RegExp(`^(?:${value})$`).test(labels[name]) : labels[name] === value;
  return same === (operator[0] === '=');
}

// recentMs is how far back the lines of an alert are looked for. Its link may span a day, which is too dear to poll.
const recentMs = 3600e3;
// dayMs is how far back streams are looked for, since a silent service has none that are recent.
const dayMs = 86400e3;

// Services lists the services of a scope. One look at the index spares a query for each alert of another service.
type Services = () => Promise<string[]>;

// belongs tells whether an alert is about the streams of a scope. Its labels decide if they can. Otherwise the scope
// must have one of the lines that it counted or, if it counts none, a stream that its rule watches.
async function belongs(
  { labels, link }: Alert,
  scope: string[],
  services: Services,
  signal: AbortSignal,
): Promise<boolean> {
  const verdicts = scope.map((matcher) => meets(labels, matcher));
  if (!link || verdicts.includes(false) || !verdicts.includes(undefined)) return !verdicts.includes(false);

  if (labels.service_name && !(await services()).includes(labels.service_name)) return false;
  const end = Date.parse(link.to);
  if (link.lines) {
    const start = Math.max(Date.parse(link.from), end - recentMs);
    const params = { query: inScope(link.lines, scope), start: ns(start), end: ns(end), limit: 1 };
    const answer = await json<{ data: { result: [] } }>('/loki/api/v1/query_range', params, signal, 'Source=ui');
    return answer.data.result.length > 0;
  }
  const selector = selectorOf(link.expr);
  const service = labels.service_name ? [`service_name=${quote(labels.service_name)}`] : [];
  const streams = selector && inScope(selector, [...scope, ...service]);
  return !!streams && (await labelNames(end - dayMs, end, streams, signal)).length > 0;
}

// useFiring lists the alerts that fire within a scope, the oldest first. A store without a ruler has none, and a
// restricted user sees none. doubt has the store's warnings, or the failure of the request.
export function useFiring(scope: string[] = []) {
  const key = scopeSelector(scope);
  const load = async (signal: AbortSignal) => {
    type Answer = { data?: { alerts?: Alert[] }; warnings?: string[] };
    const { restricted } = await loadFeatures();
    const body = restricted ? {} : await orNone(json<Answer>('/prometheus/api/v1/alerts', {}, signal), {});
    let listed: Promise<string[]> | undefined;
    const services = () => {
      listed ??= labelValues('service_name', Date.now() - dayMs, Date.now(), key, signal);
      return listed;
    };
    const alerts: Alert[] = [];
    for (const alert of body.data?.alerts ?? []) {
      // In doubt an alert is shown.
      if (alert.state === 'firing' && (await belongs(alert, scope, services, signal).catch(() => true)))
        alerts.push(alert);
    }
    signal.throwIfAborted();
    alerts.sort((a, b) => Date.parse(a.activeAt) - Date.parse(b.activeAt));
    return { key, alerts, warnings: body.warnings ?? [] };
  };
  const { data, error, late } = usePoll(load, 30000, [key]);
  const { alerts = [], warnings = [] } = data?.key === key ? data : {};
  const doubt = late ? 'The store has not answered yet.' : (error ?? warnings.join(' '));
  return { alerts, undelivered: warnings.some(isUndelivered), missed: warnings.some(wasUndelivered), doubt };
}
