// The Grafana panel of what the query bar has.
import { type Column, json, ns } from '../api';
import { unitNamed } from '../explore/charts/measure';
import { isMetric, withWindow } from '../logql';
import { type Range, resolveRange } from '../time';
import { grafanaPanel, units } from './export';
import { meaningOf } from './meaning';

// tablePanel has an instant query for each column. Grafana joins their rows by the labels of the groups.
function tablePanel(title: string, columns: Column[]): string {
  const base = JSON.parse(grafanaPanel('', title));
  const targets = columns.map(({ name, logql }) => ({
    ...base.targets[0],
    refId: name,
    expr: withWindow(logql!, '$__range'),
    queryType: 'instant',
  }));
  const overrides = columns.map(({ name, unit }) => ({
    matcher: { id: 'byName', options: `Value #${name}` },
    properties: [
      { id: 'displayName', value: name },
      { id: 'unit', value: units[unitNamed(unit)] },
    ],
  }));
  const transformations = [
    { id: 'merge', options: {} },
    { id: 'organize', options: { excludeByName: { Time: true } } },
  ];
  const options = { showHeader: true, frameIndex: 0 };
  const fieldConfig = { defaults: {}, overrides };
  return JSON.stringify({ ...base, type: 'table', targets, transformations, fieldConfig, options }, null, 2);
}

// loadPanel returns the JSON of a panel. If pipes choose rows, the panel is their table.
export async function loadPanel(q: string, logql: string, title: string, range: Range, columns?: Column[]) {
  const { start, end } = resolveRange(range);
  const params = { q, start: ns(start), end: ns(end), pipes: 'true', panel: 'true', lookups: 'false' };
  const rows = columns && (await json<{ panel?: Column[] }>('/logstore/api/v1/search', params)).panel;
  const unit = isMetric(logql) ? (await meaningOf(withWindow(logql, '5m'))).unit : '';
  return rows ? tablePanel(title, rows) : grafanaPanel(logql, title, columns, unit);
}
