// Completion of a search: the names of labels and fields, and their values.
import { type Completion, type CompletionResult, startCompletion } from '@codemirror/autocomplete';
import { detectedFields, type Field, fieldValues, labelNames, labelValues } from '../../api';
import { anyError, levels } from '../../level';
import { selectorOf } from '../../logql';
import { logqlOf } from '../../search/refine';
import { endOfFilters, firstPipe, isSearch, strings } from '../../search/terms';
import { valueText } from '../../search/write';
import { accessNames } from '../fields/access';
import { commonLabel } from '../services';
import { pipeOptions } from './completepipes';
import { once } from './once';
import type { Scope } from './props';

const mostOptions = 200;

// vocabulary lists what a search can name. The fields are those of the catalogue, within the search's own selector,
// or those of the log query or the stages before its pipes.
async function vocabulary(text: string, { start, end }: Scope) {
  const [service, labels] = await Promise.all([
    once('service', () => commonLabel(start, end)),
    once('n ', () => labelNames(start, end)),
  ]);
  const filters = text.slice(0, Math.max(0, firstPipe(text), endOfFilters(text))).trim();
  // Only the store can turn a search with stages into a log query. It would have to run a subsearch for that.
  const translates = /\s\|\s/.test(filters) && !filters.includes(':in(');
  const log = translates ? await once(`t ${filters}`, () => logqlOf(filters, start, end)).catch(() => '') : filters;
  const selector = (!isSearch(log) && log) || (text.startsWith('{') && selectorOf(text)) || `{${service}=~".+"}`;
  const fields = () => once(`s ${selector}`, () => detectedFields(selector, start, end, true)).catch(() => []);
  return { service, labels, selector, fields };
}

async function valuesOf(name: string, text: string, scope: Scope): Promise<readonly string[]> {
  if (name === 'level') return levels;
  const { start, end } = scope;
  const { service, labels, selector, fields } = await vocabulary(text, scope);
  const label = labels.includes(name) ? name : name === 'service' && service;
  if (label) return once(`v ${label} `, () => labelValues(label, start, end));
  if (!(await fields()).some((field) => field.label === name)) return [];
  return once(`sv ${name} ${selector}`, () => fieldValues(name, selector, start, end, true));
}

// boundsOf returns the words that may follow a comparison. Other names are compared with numbers.
const boundsOf = (name: string): readonly string[] =>
  /^(level|severity)$/i.test(name) ? levels.filter((level) => level !== 'unknown') : [];

// nameOf returns the name that a field has in its lines, such as http.status, unless that would need quotes.
function nameOf({ label, jsonPath }: Field): string {
  const original = jsonPath?.join('.') ?? '';
  return original.replaceAll('.', '_') === label ? original : label;
}

// nameOption writes a name with its colon, and then offers the values.
const nameOption = (label: string, detail: string): Completion => ({
  label,
  detail,
  section: { name: 'Fields', rank: 0 },
  apply: (view, _completion, from, to) => {
    view.dispatch({ changes: { from, to, insert: `${label}:` }, selection: { anchor: from + label.length + 1 } });
    startCompletion(view);
  },
});

// termOptions completes the term before the cursor.
export async function termOptions(before: string, scope: Scope): Promise<CompletionResult> {
  const word = /[\p{L}\p{M}\w.]*$/u.exec(before)![0];
  const inPipe = pipeOptions(before.slice(0, before.length - word.length));
  const [, name, operator = '', begun = ''] = inPipe
    ? ['', '', '', word]
    : (/(?:^|[\s(])-?@?(?:([\p{L}\p{M}\w.]+)(:?[<>]=?|:|!?=))?([^\s"()]*)$/u.exec(before) ?? []);
  const flat = (text: string) => text.toLowerCase().replaceAll('.', '_');
  const fitting = (options: Completion[]) => ({
    from: before.length - begun.length,
    filter: false,
    options: options
      .map((option) => [flat(option.label).indexOf(flat(begun)), option] as const)
      .filter(([at, { label }]) => at >= 0 && !(inPipe && label === begun))
      .sort(([a], [b]) => Math.sign(a) - Math.sign(b))
      .slice(0, mostOptions)
      .map(([, option]) => option),
  });
  const inPhrase = before.replace(strings, '').includes('"');
  if (inPhrase || (!inPipe && !name && !begun && before)) return fitting([]);
  if (Array.isArray(inPipe)) return fitting(inPipe);
  if (name) {
    const compares = /[<>]/.test(operator);
    const values = compares ? boundsOf(name) : await valuesOf(name.replaceAll('.', '_'), before, scope);
    const section = { name: `Values of ${name}`, rank: 0 };
    const options = values.map((label) => ({ label, section, apply: compares ? label : valueText(name, label) }));
    return fitting(values.includes(begun) ? [] : options);
  }
  const { labels, fields } = await vocabulary(before, scope);
  const types = new Map([
    ...[...accessNames, 'route'].map((name) => [name, 'access logs'] as const),
    ...['service', 'level', ...labels].map((label) => [label, 'label'] as const),
    ...(await fields()).map((field) => [nameOf(field), field.type] as const),
    ...(inPipe?.names ?? []).map((name) => [name, 'built in'] as const),
  ]);
  if (inPipe) return fitting([...types].sort().map(([label, type]) => ({ ...nameOption(label, type), apply: label })));
  const errors = { label: anyError, detail: 'errors and worse', section: { name: 'Searches', rank: 1 } };
  return fitting([...[...types].map(([label, type]) => nameOption(label, type)), errors]);
}
