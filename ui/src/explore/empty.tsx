import type { ComponentChildren } from 'preact';
import { json, ns, type Series } from '../api';
import { LineFilter, PipelineStage } from '@grafana/lezer-logql';
import { isMetric, logPart, parse } from '../logql';
import { Nearest } from '../nearest';
import { Restricted } from '../parts';
import { forTyping, hasSubsearch, logqlOf, withLog, withoutTerm, withPipes } from '../search/refine';
import { spanText } from '../span';
import type { Range } from '../time';
import { plural } from '../units';
import type { Shown } from './shown';
import { useLoad } from './load';
import { whole } from './table/groups';

// Wider is a query without one of its filters.
type Wider = [filter: string, query: string];

// withoutLastStage leaves out the last stage that keeps lines.
function withoutLastStage(query: string): Wider[] {
  const log = logPart(query);
  if (!log || isMetric(query)) return [];
  let last: Wider[] = [];
  parse(log).iterate({
    enter: (n) => {
      const text = log.slice(n.from, n.to);
      if (n.type.id === PipelineStage && (n.node.firstChild?.getChild(LineFilter) || /[=<>~]/.test(text.replace(/"[^"]*"|`[^`]*`/g, '')) && !/^\|\s*(__error__|json|logfmt|label_format|line_format|pattern|regexp|unwrap|drop|keep)\b/.test(text))) last = [[text, log.slice(0, n.from).trimEnd() + log.slice(n.to)]];
    },
  });
  return last;
}

async function counted(text: string, start: number, end: number, signal: AbortSignal): Promise<number> {
  const log = logPart(await logqlOf(text, start, end, signal));
  const a = await json<{ data: { result: (Series & { value: [number, string] })[] } }>('/loki/api/v1/query', { query: `sum(count_over_time(${log} | drop __error__, __error_details__ ${whole({ start, end })}))`, time: ns(end) }, signal, 'Source=ui');
  return Number(a.data.result[0]?.value[1] ?? 0);
}

interface WayProps { query: string; start: number; end: number; label: string; primary?: boolean; act: () => void; children: ComponentChildren }

// Way is another query, with the number of its lines. It has a button unless it has no lines either.
function Way({ query, start, end, label, primary, act, children }: WayProps) {
  const { data: n, loading, warnings } = useLoad((s) => counted(query, start, end, s), [query, start, end]);
  return (
    <li>
      <span>{children}</span><span class="quiet num">{n === undefined ? loading && '…' : `${warnings?.length ? 'at least ' : ''}${plural(n, 'line')}`}</span>
      {(n !== 0 || primary || !!warnings?.length) && <button class={primary ? 'b primary' : 'b'} onClick={act}>{label}</button>}
    </li>
  );
}

const mostTerms = 4; // each costs a count

interface Props { shown: Shown; run: (query: string) => void; move: (r: Range) => void }

// Empty says what is there instead of what was asked for, one click away.
export function Empty({ shown: { tag, typed, asked, query, search, start, end }, run, move }: Props) {
  const metric = isMetric(asked), time = spanText(end - start);
  const log = search ? search.staged && search.terms[0] : asked;
  const others = !log ? search!.terms.slice(-mostTerms).map((term): Wider => [term, withoutTerm(search!.terms, term)]) : withoutLastStage(log).map(([stage, rest]): Wider => [stage, withLog(search, rest)]);
  // The store corrects searches, and the page corrects LogQL.
  const own = useLoad(async () => ({ typed, found: log && await (await import('./editor/correct')).suggest(log, start, end) }), [typed, start, end]).data;
  const meant = own?.typed === typed && own.found ? [{ ...own.found, query: withLog(search, own.found.query) }] : search?.suggestions.map((query) => ({ query, changes: [query] })) ?? [];
  return (
    <div class="empty">
      <h2>{metric ? 'No data' : 'No matching lines'}</h2>
      <p>Nothing matches in the selected time range ({/^\d/.test(time) ? time : `1 ${time}`}).</p>
      <Restricted>Matching lines may be hidden.</Restricted>
      <ul class="choices" key={typed}>
        {meant.map(({ query, changes }) => <Way key={query} query={query} start={start} end={end} label="Apply fix" primary act={() => run(query)}>Did you mean <code>{changes.join(', ')}</code>?</Way>)}
        {others.map(([filter, query]) => <Way key={filter} query={query} start={start} end={end} label="Remove filter" act={() => run(query)}>Without <code>{filter}</code></Way>)}
        {metric && !search && logPart(asked) && <li><span>The lines behind this query</span><button class="b" onClick={() => run(forTyping([logPart(asked)!.replace(/\s*\|\s*unwrap[\s\S]*$/, '')]))}>Show lines</button></li>}
      </ul>
      {!hasSubsearch(query) && <Nearest key={tag} query={search?.pipes ? withPipes(search.terms) : search ? typed : query} start={start} end={end} unsure={metric || !!search?.pipes} show={move} />}
    </div>
  );
}
