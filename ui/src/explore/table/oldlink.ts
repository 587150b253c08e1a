// Links and saved queries of older releases describe a table, or an order of lines, by parameters. These become pipes.
import { addStage } from '../../logql';
import { columnText } from '../../search/pipes';
import { withPipes } from '../../search/refine';
import { nameText } from '../../search/write';
import { amend, param } from '../../url';
import { accessParser } from '../fields/access';
import { type Field, pipeName, reading, withParsers } from '../fields/catalogue';
import { rewritesLines } from '../fields/clicks';

// A marked line stands among the lines of its time, so it cancels the order.
export const isOldLink = () => param('tab') === 'table' || !!(param('top') && !param('line'));

// upgradeLink replaces the address. terms and log are the query of the link, and fields is its catalogue.
export function upgradeLink(terms: string[], log: string, fields: Field[]) {
  const copies = new Set<string>();
  const parsed: Field[] = [];
  const nameOf = (id: string) => {
    const field = fields.find((f) => f.id === id);
    if (!field) return nameText(id);
    // The parameters meant one label: the one that the query's stages, or else the field's parser, had set. In a pipe,
    // these names would also stand for the fields of other formats, so a stage copies the label to a name of its own.
    const { name, sources } = field;
    const parsers = sources.filter((from) => ['json', 'logfmt', 'access'].includes(from));
    const isShared =
      ['level', 'severity', 'service', 'duration'].includes(name) || fields.some((f) => f !== field && f.name === name);
    if (!isShared || !parsers.length) {
      terms = reading(terms, field);
      return pipeName(field);
    }
    if (parsers[0] === 'access') {
      const label = name === 'duration' ? 'request_seconds' : `logged_${name}`;
      copies.add(accessParser(name, label));
      return label;
    }
    parsed.push(field);
    copies.add(`| label_format logged_${name}="{{.${name}}}"`);
    return `logged_${name}`;
  };
  const isTable = param('tab') === 'table';
  const pipes = isTable ? tableOf(nameOf) : `sort ${nameOf(param('top'))} desc`;
  if (copies.size) terms = [[...copies].reduce(addStage, withParsers(rewritesLines(log) ? terms[0] : log, parsed))];
  amend({ q: withPipes(terms, pipes), by: '', of: '', top: '', sort: '', ...(isTable && { tab: '' }) });
}

function tableOf(nameOf: (id: string) => string): string {
  const by = [...new Set(param('by').split(',').filter(Boolean))].map(nameOf);
  const of = param('of') && nameOf(param('of'));
  const columns = ['count()', ...(of ? ['avg', 'p50', 'p95', 'p99', 'max', 'sum'].map((f) => `${f}(${of})`) : [])];
  const stats = `stats ${columns.join(', ')}`;
  if (!by.length) return stats;

  // The parameter sort has a function or the position of a group, behind a minus if the order is descending.
  const key = param('sort').replace('-', '');
  const figure = columns.find((column) => column.startsWith(`${key}(`));
  const column = figure ? columnText(figure) : by[Number.parseInt(key, 10)];
  const down = !column || param('sort')[0] === '-';
  return `${stats} by ${by.join(', ')} | sort ${column ?? 'count()'}${down ? ' desc' : ''}`;
}
