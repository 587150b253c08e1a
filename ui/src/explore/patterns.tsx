import { useEffect, useState } from 'preact/hooks';
import { json, ns } from '../api';
import { Icon } from '../icons/icon';
import { later } from '../later';
import { rankOf, sparkKind, toLevel } from '../level';
import { Axis, Notice, Spark } from '../parts';
import { setSort, sortOf } from '../sort';
import { spanText } from '../span';
import { bytes, count, plural } from '../units';
import { change } from './charts/compare';
import type { Acts } from './fields/choices';
import { Waiting } from './load';
import { type Choice, Menu, type MenuAt } from './menu';
import type { Shown } from './shown';
import { type Kind, valuesChoice } from './wildcards';
import './patterns.css';

const DropDialog = later(() => import('./dropdialog').then((m) => m.DropDialog));

// Item is a pattern as the store sends it. Its samples are pairs of seconds and lines.
interface Item extends Partial<Kind> {
  pattern: string;
  samples: [number, number][];
  bytes?: number;
  previous_lines?: number;
}

interface Row extends Required<Item> {
  lines: number;
}

export interface Found {
  query: string;
  rows?: Row[];
  sampled?: boolean;
  warnings?: string[];
  error?: string;
  retry?: () => void;
}

// stepOf returns the seconds of one bar of a pattern's chart. The store counts in steps of ten seconds.
const stepOf = (start: number, end: number) => 10 * Math.ceil((end - start) / 600e3);

// usePatterns reads the patterns of a log query, unless the query is empty.
export function usePatterns({ start, end }: Pick<Shown, 'start' | 'end'>, query: string): Found {
  const [found, set] = useState<Found>({ query: '' });
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    if (!query) return;
    const stop = new AbortController();
    const params = { query, start: ns(start), end: ns(end), step: stepOf(start, end), compare: 'true' };
    const tell = (result: Partial<Found>) => stop.signal.aborted || set({ ...result, query });
    tell({});
    json<Partial<Found> & { data: Item[] }>('/loki/api/v1/patterns', params, stop.signal, 'Source=ui').then(
      (answer) => tell({ ...answer, rows: answer.data.map(toRow) }),
      (e) => tell({ error: e.message, retry: () => setAttempt(attempt + 1) }),
    );
    return () => stop.abort();
  }, [query, start, end, attempt]);
  return found.query === query ? found : { query };
}

function toRow(item: Item): Row {
  const lines = item.samples.reduce((sum, [, n]) => sum + n, 0);
  return { level: '', bytes: 0, services: [], wildcards: [], previous_lines: 0, ...item, lines } as Row;
}

const isCompared = (rows: Row[]) => rows.some((r) => r.previous_lines);

// patternsText says how many patterns there are, and what they are compared with.
export function patternsText({ rows, sampled }: Found, start: number, end: number): string {
  if (!rows) return '';
  const compared = isCompared(rows) ? `, compared with the previous ${spanText(end - start)}` : '';
  return `${plural(rows.length, 'pattern')}${sampled ? ' in a sample' : ''}${compared}`;
}

// orders sort the rows. The store's order, by lines, decides between equal rows.
const orders = {
  usual: (a: Row, b: Row) => Math.sign(a.previous_lines) - Math.sign(b.previous_lines) || rankOf(a) - rankOf(b),
  Service: (a: Row, b: Row) => a.services.join().localeCompare(b.services.join()),
  Lines: (a: Row, b: Row) => b.lines - a.lines,
  Bytes: (a: Row, b: Row) => b.bytes - a.bytes,
};
type Order = keyof typeof orders;

const pageSize = 200;

interface Props {
  found: Found;
  start: number;
  end: number;
  show: (query: string) => void;
  acts: Acts;
}

// Patterns shows similar lines as one row.
export function Patterns({ found, start, end, show, acts }: Props) {
  const { query, rows, sampled, warnings, error, retry } = found;
  const [menu, setMenu] = useState<MenuAt | null>(null);
  const [dropped, setDropped] = useState<Row | null>(null);
  const { by } = sortOf(Object.keys(orders) as Order[], 'usual');
  const [most, setMost] = useState(pageSize);
  if (error) {
    return (
      <Notice kind="bad" act={retry}>
        <strong>Failed to load patterns.</strong> {error}
      </Notice>
    );
  }
  if (!rows) return <Waiting rows={12} />;
  const compared = isCompared(rows);
  const total = rows.reduce((sum, r) => sum + r.bytes, 0) || 1;
  const step = stepOf(start, end);
  const first = Math.floor(start / 1e3 / step);

  const course = (r: Row) => {
    const values = Array(Math.ceil(end / 1e3 / step) - first).fill(0);
    for (const [at, n] of r.samples) values[Math.max(0, Math.floor(at / step) - first)] += n;
    return values;
  };
  const head = (to: Order) => (
    <th
      class={to === 'Service' ? '' : 'num'}
      aria-sort={by !== to ? 'none' : to === 'Service' ? 'ascending' : 'descending'}
    >
      <button type="button" onClick={() => setSort(by === to ? 'usual' : to, to !== 'Service')}>
        {to}
      </button>
    </th>
  );
  const row = (r: Row) => {
    const moved = compared ? change(r.lines, r.previous_lines) : null;
    const level = toLevel(r.level);
    const service = r.services.join(', ');
    const { stages, exclusion } = r.selection;
    const name = r.message.slice(0, 100);
    const list = () => acts.narrow(r.selection, '');
    const exclude = () => acts.narrow({ stages: exclusion! }, '', 'patterns');
    const share = (100 * r.bytes) / total;
    const choices: Choice[] = [
      { icon: 'search', text: 'Show matching lines', act: list },
      { icon: 'equal-not', text: 'Exclude this pattern', act: exclude },
      { icon: 'trash-2', text: 'Write a drop rule', note: bytes(r.bytes), act: () => setDropped(r) },
    ];
    const wildcard = (i: number) => {
      if (!r.wildcards[i]) return <var>…</var>;
      const { text, code, act } = valuesChoice(r, r.wildcards[i], acts);
      const click = (e: Event) => {
        e.stopPropagation();
        act();
      };
      return (
        <button type="button" aria-label={text} title={text} data-adds={code} onClick={click}>
          …
        </button>
      );
    };
    return (
      <tr key={r.level + r.pattern + r.message + stages}>
        <td class={`lv ${level}`}>{level === 'unknown' ? '' : level}</td>
        <td class="cut" title={service}>
          {service}
        </td>
        <td>
          {/* biome-ignore lint/a11y: buttons cannot be nested, so the keyboard has the button of the row's count. */}
          <div class="pattern" title={`${r.message}\nShow matching lines`} data-adds={stages} onClick={list}>
            <code>
              {r.message.split('<_>').map((literal, i) => [i > 0 && wildcard(i - 1), <span key={i}>{literal}</span>])}
            </code>
          </div>
        </td>
        <td>
          <Spark values={course(r)} kind={sparkKind(r)} label="Lines over time" />
        </td>
        <td class="num">
          <button type="button" class="lines" aria-label={`Show ${plural(r.lines, 'line')}: ${name}`} onClick={list}>
            {count(r.lines)}
          </button>
        </td>
        <td class={`num ${moved?.up ? 'up' : 'quiet'}`}>{moved?.text}</td>
        <td class="num">
          {bytes(r.bytes)} <span class="quiet">{share < 1 ? '<1' : Math.round(share)} %</span>
        </td>
        {/* Exclusions and drop rules match lines, which records without a body do not have. */}
        <td>
          {exclusion && (
            <>
              <button
                type="button"
                class="b quiet tiny"
                aria-label={`Exclude ${name}`}
                title="Exclude this pattern"
                data-adds={exclusion}
                onClick={exclude}
              >
                ≠
              </button>
              <button
                type="button"
                class="b quiet tiny"
                aria-label={`Actions for ${name}`}
                aria-haspopup="menu"
                title="More actions"
                onClick={(e) => setMenu({ title: 'Pattern', choices, anchor: e.currentTarget })}
              >
                <Icon name="ellipsis" />
              </button>
            </>
          )}
        </td>
      </tr>
    );
  };
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls must be reachable by keyboard.
    <section class="scroll patterns" tabIndex={0} aria-label="Patterns">
      {warnings?.map((w) => (
        <Notice kind="odd" key={w}>
          {w[0].toUpperCase() + w.slice(1)}.
        </Notice>
      ))}
      <table class="pat">
        <thead>
          <tr>
            <th>Level</th>
            {head('Service')}
            <th>Pattern</th>
            <th>
              <Axis start={start} end={end} />
            </th>
            {head('Lines')}
            <th class="num">
              <span class={compared ? '' : 'unseen'}>Change</span>
            </th>
            {head('Bytes')}
            <th>
              <span class="unseen">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>{[...rows].sort(orders[by]).slice(0, most).map(row)}</tbody>
      </table>
      {!rows.length && <p class="foot quiet">No matching lines</p>}
      {rows.length > most && (
        <p class="foot">
          <button type="button" class="b" onClick={() => setMost(most + pageSize)}>
            Show more patterns
          </button>
        </p>
      )}
      {menu && <Menu menu={menu} close={() => setMenu(null)} />}
      {dropped && rows.includes(dropped) && (
        <DropDialog {...{ query, rows, sampled, start, end, show }} row={dropped} close={() => setDropped(null)} />
      )}
    </section>
  );
}
