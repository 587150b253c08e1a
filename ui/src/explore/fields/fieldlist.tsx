import { useState } from 'preact/hooks';
import { Icon } from '../../icons/icon';
import { logPart, selectorOf } from '../../logql';
import services from '../../servicelabels.json';
import { count } from '../../units';
import { Note, Warnings } from '../load';
import { type Field, isGroup, isLabel, isMeasure, isOdd, mayMeasure } from './catalogue';
import type { Acts } from './choices';
import { type Scope, useFields } from './fieldpick';
import { Numbers } from './numbers';
import { TopValues, useValues } from './values';
import './fieldlist.css';

interface Props extends Scope {
  // lines is the number of all lines of the query.
  query: string; lines: number;
  acts: Acts; close: () => void;
}

const key = 'logstore.fields';
const loadOpen = (): string[] => { try { return JSON.parse(localStorage.getItem(key) ?? '[]'); } catch { return []; } };

// What stands beside the lines already is shown when somebody looks for it.
const known = /^(level|severity|lvl|msg|message)$/;
// Fields with few values are open from the start, as long as counting them costs little.
const few = 12, fewFields = 3, fewLines = 500e3;
const hasFew = (f: Field) => f.recent && !known.test(f.name) && isGroup(f) && !isMeasure(f) && !isOdd(f) && f.values > 1 && f.values <= few;

// FieldList shows labels and fields with their top values. The values of a field are counted when it is opened.
export function FieldList({ query, start, end, tag, lines, acts, close }: Props) {
  const [find, setFind] = useState('');
  const [open, setOpen] = useState(loadOpen);
  const log = /[^{}\s]/.test(selectorOf(query) ?? '') ? logPart(query) ?? '' : '', scope = { start, end, tag };
  const catalogue = useFields(log, scope);
  const labels = catalogue.fields.filter(isLabel), others = catalogue.fields.filter((f) => !isLabel(f));
  const service = services.flatMap((name) => labels.filter((f) => f.name === name)).slice(0, 1);
  const brief = lines > 0 && lines <= fewLines ? others.filter(hasFew).sort((a, b) => Number(b.name === 'status') - Number(a.name === 'status')).slice(0, fewFields) : [];
  const usual = [...service, ...brief].map((f) => f.id);
  const isOpen = (id: string) => open.includes(id) || (usual.includes(id) && !open.includes(`-${id}`));
  const turn = (id: string) => {
    const rest = open.filter((n) => n !== id && n !== `-${id}`);
    const next = isOpen(id) ? (usual.includes(id) ? [...rest, `-${id}`] : rest) : [...rest, id];
    localStorage.setItem(key, JSON.stringify(next.slice(-12)));
    setOpen(next);
  };
  // In a narrow window the fields cover the results.
  const leave = () => { if (innerWidth <= 1100) close(); };
  const list = (fields: Field[]) => (
    <ul>{[...new Set(fields)].map((f) => <Item key={f.id} field={f} log={log} scope={scope} find={find.toLowerCase()} open={isOpen(f.id)} turn={() => turn(f.id)} acts={acts} leave={leave} />)}</ul>
  );
  // Escape goes back to the list, where the keys work again.
  const escape = (e: KeyboardEvent) => {
    if (e.key !== 'Escape') return;
    e.preventDefault();
    setFind('');
    (e.currentTarget as HTMLElement).blur();
    document.querySelector<HTMLElement>('.virtual .mark[tabindex="0"]')?.focus({ preventScroll: true });
    leave();
  };
  return (
    <aside class="fields scroll" aria-label="Fields">
      <label class="find"><Icon name="list-filter" />
        <input type="search" placeholder="Find a field or value" aria-label="Find a field or value" value={find} onInput={(e) => setFind(e.currentTarget.value)} onKeyDown={escape} /><kbd class="wide">F</kbd>
        <button type="button" class="b tiny quiet narrow" aria-label="Close" onClick={close}><Icon name="x" /></button>
      </label>
      <h2>Labels</h2>
      {!labels.length && <Note state={catalogue} empty="No labels in this time range." />}
      {list([...service, ...labels])}
      {log && labels.length > 0 && <h2>Fields<span title="The red part of a bar is the share of errors"><Icon name="info" /></span></h2>}
      {log && labels.length > 0 && !others.length && <Note state={catalogue} empty="No fields found." />}
      {list([...brief, ...others].filter((f) => find || open.includes(f.id) || !known.test(f.name)))}
      <Warnings of={catalogue} />
    </aside>
  );
}

interface ItemProps { field: Field; log: string; scope: Scope; find: string; open: boolean; turn: () => void; acts: Acts; leave: () => void }

// Item is a field. Only an open field has the number of its values beside it, since only then the whole range is counted.
function Item({ field, log, scope, find, open, turn, acts, leave }: ItemProps) {
  const [chosen, choose] = useState<boolean>(), measure = chosen ?? isMeasure(field);
  const loaded = useValues(log || `{${field.name}=~".+"}`, open && !measure ? field : null, scope);
  const has = (text: string) => text.toLowerCase().includes(find), named = has(field.title) || has(field.name);
  if (!named && !(open && loaded.data?.values.some((v) => has(v.value)))) return null;
  const total = open && loaded.data?.total;
  return (
    <li>
      <button class="fh" aria-expanded={open} title={field.title} onClick={turn}><Icon name="chevron-right" /><span class="cut">{field.title}</span><span class="num" title="Unique values in the time range">{total ? count(total) : ''}</span></button>
      {open && (measure ? <Numbers log={log} field={field} scope={scope} acts={acts} leave={leave} mixed={() => choose((now) => now ?? false)} /> : <TopValues field={field} loaded={loaded} find={named ? '' : find} acts={acts} leave={leave} />)}
      {open && mayMeasure(field) && <div class="under"><button type="button" onClick={() => choose(!measure)}>{measure ? 'Top values' : 'Statistics'}</button></div>}
      <Warnings of={loaded} />
    </li>
  );
}
