import { useMemo, useState } from 'preact/hooks';
import { detectedFields, json, labelNames, ns, type Field, type Labels } from '../../api';
import { Icon } from '../../icons/icon';
import { levelOfLabels } from '../../level';
import { addMatcher, logPart, selectorOf } from '../../logql';
import { short } from '../../units';
import { stage } from './choices';
import { filterValue, services, type Value } from './clicks';
import { Note, useLoad, Waiting } from '../load';
import './fieldlist.css';

interface Props { query: string; start: number; end: number; tag: string; lines: number; apply: (change: (query: string) => string) => void; close: () => void }

const key = 'logstore.fields';
const loadOpen = (): string[] => { try { return JSON.parse(localStorage.getItem(key) ?? '[]'); } catch { return []; } };

const many = 200; // values of a field in the looked-at lines, from which on nobody wants to see the top ones
const hidden = /^(detected_level|ts|time|timestamp|__.*)$/;
// What stands beside the lines already is shown when somebody looks for it.
const known = /^(level|severity|lvl|msg|message)$/;
// Fields with few values are open from the start, as long as counting them costs little.
const few = 12, fewFields = 3, fewLines = 500e3;

// FieldList shows labels and fields with their top values. The values of a field are counted when it is opened.
export function FieldList({ query, start, end, tag, lines, apply, close }: Props) {
  const [find, setFind] = useState('');
  const [open, setOpen] = useState(loadOpen);
  const log = logPart(query) || '', selector = selectorOf(query) ?? '', some = selector.replace(/\s/g, '') !== '{}' ? selector : '';
  const labels = useLoad((s) => labelNames(start, end, some, s), [some, tag]);
  const fields = useLoad((s) => (some ? detectedFields(log, start, end, s) : Promise.resolve([] as Field[])), [log, tag]);
  const names = labels.data ?? [];
  const first = services.find((s) => names.includes(s));
  const sorted = useMemo(() => [...names].sort((a, b) => Number(b === first) - Number(a === first) || (a < b ? -1 : 1)), [labels.data]);
  const { others, usual } = useMemo(() => {
    const all = (fields.data ?? []).filter((f) => !names.includes(f.label) && !hidden.test(f.label)).sort((a, b) => (a.label < b.label ? -1 : 1));
    const usual = lines > 0 && lines <= fewLines ? all.filter((f) => !known.test(f.label) && f.cardinality > 1 && f.cardinality <= few).slice(0, fewFields) : [];
    return { others: [...usual, ...all.filter((f) => !usual.includes(f))], usual: [first, ...usual.map((f) => f.label)] };
  }, [fields.data, labels.data, lines > 0 && lines <= fewLines]);
  const isOpen = (name: string) => open.includes(name) || (usual.includes(name) && !open.includes(`-${name}`));
  const turn = (name: string) => {
    const rest = open.filter((n) => n !== name && n !== `-${name}`);
    const next = isOpen(name) ? (usual.includes(name) ? [...rest, `-${name}`] : rest) : [...rest, name];
    localStorage.setItem(key, JSON.stringify(next.slice(-12)));
    setOpen(next);
  };
  const group = (v: { name: string; from: Value['from']; of?: number }) => (
    <FieldValues key={v.name} {...v} log={log} start={start} end={end} tag={tag} find={find} open={isOpen(v.name)} turn={() => turn(v.name)} apply={apply} />
  );
  const fits = (name: string) => !find || isOpen(name) || name.toLowerCase().includes(find.toLowerCase());
  return (
    <aside class="fields scroll" aria-label="Fields">
      <label class="find"><Icon name="list-filter" />
        <input type="search" placeholder="Find a field or value" aria-label="Find a field or value" value={find} onInput={(e) => setFind(e.currentTarget.value)} /><kbd class="wide">F</kbd>
        <button type="button" class="b tiny quiet narrow" aria-label="Close" onClick={close}><Icon name="x" /></button>
      </label>
      <h2>Labels</h2>
      {!names.length && <Note state={labels} empty="No labels in this time." />}
      <ul>{sorted.filter(fits).map((name) => group({ name, from: 'label' }))}</ul>
      {some && <h2>Fields<span title="The red part of a bar is the share of errors"><Icon name="info" /></span></h2>}
      {some && !others.length && <Note state={fields} empty="No fields were found in the newest lines." />}
      <ul>{others.filter((f) => (find || open.includes(f.label) || !known.test(f.label)) && fits(f.label)).map((f) => group({ name: f.label, from: (f.parsers?.includes('json') ? 'json' : f.parsers?.[0] as Value['from']) ?? 'metadata', of: f.cardinality }))}</ul>
    </aside>
  );
}

interface Counted { value: string; lines: number; errors: number }

// countValues counts the lines of a field's values, and the errors among them.
async function countValues(log: string, v: Value, start: number, end: number, signal: AbortSignal): Promise<Counted[]> {
  const some = v.from === 'label' ? (selectorOf(log) ? log : addMatcher('{}', v.name, '=~', '.+')) : filterValue(log, '!=', { ...v, value: '' });
  const body = await json<{ data: { result: { metric: Labels; value: [number, string] }[] } }>('/loki/api/v1/query',
    { query: `topk(200, sum by (${v.name}, detected_level) (count_over_time(${some} | drop __error__, __error_details__ [${Math.round(end - start)}ms])))`, time: ns(end) }, signal, 'Source=ui');
  const all = new Map<string, Counted>();
  for (const { metric, value } of body.data.result) {
    const name = metric[v.name] ?? '', level = levelOfLabels({ detected_level: metric.detected_level });
    const c = all.get(name) ?? { value: name, lines: 0, errors: 0 };
    c.lines += Number(value[1]);
    if (level === 'error' || level === 'critical') c.errors += Number(value[1]);
    if (name) all.set(name, c);
  }
  return [...all.values()].sort((a, b) => b.lines - a.lines);
}

interface ValuesProps {
  name: string; from: Value['from']; of?: number; log: string; start: number; end: number; tag: string; find: string; open: boolean;
  turn: () => void; apply: Props['apply'];
}

const top = 6;

function FieldValues({ name, from, of, log, start, end, tag, find, open, turn, apply }: ValuesProps) {
  const [all, setAll] = useState(false);
  const shown = useLoad((s) => (open ? countValues(log || `{${name}=~".+"}`, { name, from, value: '' }, start, end, s) : Promise.resolve([] as Counted[])), [open, log, tag]);
  const values = shown.data ?? [], sum = values.reduce((n, v) => n + v.lines, 0);
  const fitting = find && !name.toLowerCase().includes(find.toLowerCase()) ? values.filter((v) => v.value.toLowerCase().includes(find.toLowerCase())) : values;
  if (open && find && !fitting.length && !name.toLowerCase().includes(find.toLowerCase())) return null;
  const few = all || find ? fitting.slice(0, 100) : fitting.slice(0, top);
  const adds = (op: '=' | '!=', value: string) => stage(log, op, { name, value, from });
  const to = (op: '=' | '!=', value: string) => apply((q) => (q.trim() ? filterValue(q, op, { name, value, from }) : addMatcher('{}', name, op, value)));
  return (
    <li>
      <button class="fh" aria-expanded={open} onClick={turn}><Icon name="chevron-right" /><span class="cut">{name}</span><span class="num">{open && values.length ? (values.length >= 200 ? 'many' : values.length) : of === undefined ? '' : of >= many ? 'many' : of}</span></button>
      {open && !values.length && (shown.loading ? <Waiting rows={3} /> : <Note state={shown} empty="No values." />)}
      {open && (
        <ul>
          {few.map((v) => (
            <li key={v.value}>
              <button data-adds={adds('=', v.value)} title={`Only ${name}="${v.value}": ${v.lines.toLocaleString('en')} lines, ${v.errors.toLocaleString('en')} of them errors`} onClick={() => to('=', v.value)}>
                <span class="cut">{v.value}</span><span class="num">{short(v.lines)}</span>
              </button>
              <button class="not" aria-label={`Without ${name}="${v.value}"`} title={`Without ${v.value}`} data-adds={adds('!=', v.value)} onClick={() => to('!=', v.value)}><Icon name="equal-not" /></button>
              <i style={{ width: `${(100 * v.lines) / sum}%` }}><b style={{ width: `${(100 * v.errors) / v.lines}%` }} /></i>
            </li>
          ))}
        </ul>
      )}
      {open && few.length < fitting.length && <button class="more" onClick={() => setAll(true)}>{fitting.length - few.length} more</button>}
    </li>
  );
}
