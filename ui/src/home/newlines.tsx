// Kinds of lines that the comparison range did not have.
import { useState } from 'preact/hooks';
import { ns } from '../api';
import { type Compared, openChanged } from '../changed/open';
import { PatternText } from '../changed/pattern';
import { instant, nowFrom, readChanged } from '../changed/read';
import { Icon } from '../icons/icon';
import { type Level, rankOf, sparkKind, toLevel } from '../level';
import { Spark } from '../parts';
import { continued } from '../search/refine';
import { labelTerm } from '../search/write';
import { clockText, dayText, spanText } from '../span';
import { timeOf } from '../steps';
import { local } from '../time';
import { plural } from '../units';
import { address } from '../url';
import { useKeptFocus } from './refresh';
import { inScope, scopeSelector } from './scope';
import type { Overview } from './services';
import { firstSign, mainIncident, stateOf } from './trouble';

interface NewLine {
  since: number;
  level: Level;
  service: string;
  text: string;
  lines: number;
  course: number[];
  query: string;
  state: ReturnType<typeof stateOf>;
}

// Found has the errors first and then the warnings, each group by time, since the earliest line is often the cause.
export interface Found {
  lines: NewLine[];
  // unlisted counts the new kinds that the store has not named, and sampled is true if it has not read all lines.
  unlisted: number;
  sampled: boolean;
  // at is the end of the range that was read. Most refreshes keep the patterns.
  at?: number;
  warnings: string[];
}

export const noneFound: Found = { lines: [], unlisted: 0, sampled: false, warnings: [] };

// mostFolded is how many kinds the list shows until it is unfolded.
const mostFolded = 6;

// timesOf returns the ranges that are compared. If the comparison range has no lines, as in a young store, the first
// quarter of the time that has lines stands in for it.
function timesOf({ label, scope, start, end, shift, known, first, last }: Overview): Compared {
  const query = inScope(`{${label}=~".+"}`, scope);
  if (known) return { query, from: start, to: end, otherFrom: start - shift, otherTo: end - shift };
  const split = Math.ceil((first + (last - first) / 4) / 1e3) * 1e3;
  return { query, from: split, to: last, otherFrom: Math.floor(first), otherTo: split };
}

// leastCompared is how long a store must have had lines before some of them can be new.
const leastCompared = 60e3;

// hasComparison tells whether there are earlier lines, beside which a pattern can be new.
export const hasComparison = ({ known, services, first, last }: Overview) =>
  known || (services.length > 0 && last - first >= leastCompared);

export async function loadNew(seen: Overview, signal: AbortSignal): Promise<Found> {
  const times = timesOf(seen);
  let found = noneFound;
  await readChanged(
    { ...times, quick: true },
    ({ rows, progress }) => {
      const fresh = rows.filter((r) => r.kind === 'pattern' && r.other === 0 && r.change !== 'similar');
      const own = fresh.map((r) => ({
        since: r.since,
        level: toLevel(r.level),
        service: r.service,
        text: r.title ?? r.value,
        lines: r.lines,
        course: r.course.slice(Math.floor(r.course.length * nowFrom(times))),
        query: r.logql,
        state: stateOf(r.course, r.lines),
      }));
      // Kinds that came together, and rare kinds, share a row of the answer.
      const others = rows
        .flatMap((r) => (r.also ?? []).map((a) => ({ ...a, state: stateOf(r.course, a.lines) })))
        .filter((a) => !a.name && (a.change === 'new' || a.change === 'level'))
        .map((a) => ({
          since: instant(a.since ?? ns(times.from)),
          level: toLevel(a.level ?? ''),
          service: a.service ?? '',
          text: a.title ?? a.value,
          lines: a.lines,
          course: [],
          query: a.logql,
          state: a.state,
        }));
      found = {
        lines: [...own, ...others].sort((a, b) => rankOf(a) - rankOf(b) || a.since - b.since),
        unlisted: fresh.reduce((n, r) => n + (r.also_count ?? 0) - (r.also?.length ?? 0), 0),
        sampled: progress.of > progress.read,
        at: seen.end,
        warnings: progress.warnings,
      };
    },
    signal,
  );
  return found;
}

interface Props {
  found?: Found;
  seen: Overview;
  // other names the comparison range.
  other: string;
}

export function NewLines({ found, seen, other }: Props) {
  const [unfolded, setUnfolded] = useState(false);
  useKeptFocus();
  const { lines, unlisted } = found ?? noneFound;
  // Beside ongoing trouble, what has ended comes last. Otherwise the order of time tells the story best.
  const isTrouble = (l: NewLine) => rankOf(l) < 3;
  const goesOn = lines.some((l) => isTrouble(l) && l.state === 'ongoing');
  const over = (l: NewLine) => Number(goesOn && l.state === 'ended');
  const ranked = lines.toSorted((a, b) => Number(isTrouble(b)) - Number(isTrouble(a)) || over(a) - over(b));
  const byTime = (list: NewLine[]) => list.sort((a, b) => over(a) - over(b) || a.since - b.since);
  const first = byTime(ranked.slice(0, mostFolded));
  const more = byTime(ranked.slice(mostFolded));
  const length = seen.end - seen.asked.start;
  const incident = mainIncident(seen.services);
  const since = incident ? timeOf(seen, incident.from_step) : first[0]?.since;
  const { otherFrom, otherTo } = timesOf(seen);
  const minutes = Math.round((otherTo - otherFrom) / 60e3);
  const quarter = spanText(minutes > 1 ? minutes * 60e3 : otherTo - otherFrom);
  const baseline = seen.known ? other : `the first ${quarter} of logs`;
  const compare = () => {
    if (!seen.known && !incident) return openChanged(timesOf(seen), true);
    const { query } = timesOf(seen);
    const { start, end, shift } = seen;
    // The cause may be a little earlier, and of many lines the store reads only a sample.
    const sign = since && firstSign(since, first, length / 12);
    const lead = sign && Math.min(length / 36, (sign - seen.first) / 2);
    const from = sign ? Math.floor((sign - lead) / 60e3) * 60e3 : start;
    const to = Math.min(
      timeOf(seen, incident?.to_step ?? seen.count),
      since ? from + Math.max(length / 6, 120e3) : end,
    );
    // The baseline of a young store begins with its oldest line at the earliest.
    const young = seen.first < from && { otherFrom: Math.max(seen.first, 2 * from - to), otherTo: from };
    const shifted = shift > Math.ceil(end - start) && { otherFrom: from - shift, otherTo: to - shift };
    openChanged({ query, from, to, ...(seen.known ? shifted : young) });
  };
  const searchOf = ({ service, query }: NewLine) => {
    const terms = [scopeSelector(seen.scope), service && labelTerm(seen.label, service)];
    return continued(seen.label === 'service_name' ? { terms, logql: timesOf(seen).query } : null, query);
  };
  const row = (l: NewLine) => (
    <li key={l.query}>
      <a href={address('explore', { q: searchOf(l), ...seen.linked })} title={searchOf(l)}>
        <time title={local(l.since)}>{dayText(l.since, length, true)}</time>
        <b class={`lv ${l.level}`}>{l.level}</b>
        <span class="cut" title={l.service}>
          {l.service}
        </span>
        <code>
          <PatternText text={l.text} />
        </code>
        <span class="trend">
          {l.course.length > 0 && <Spark values={l.course} kind={sparkKind(l)} label="over time" />}
        </span>
        <span class="num">{l.lines > 0 && plural(l.lines, 'line')}</span>
      </a>
    </li>
  );
  return (
    <section>
      <header>
        <h2>New patterns</h2>
        <p class="quiet">
          not seen in {baseline}, {lines.some(over) ? 'ongoing' : 'earliest'} first
        </p>
        {found?.at && found.at < seen.end && <span class="num quiet">as of {clockText(found.at, true)}</span>}
      </header>
      <ol class="new">
        {first.map(row)}
        {!found && <li class="none quiet">Loading…</li>}
        {found && !lines.length && !found.warnings.length && (
          <li class="none quiet">No new errors or warnings{found.sampled && ' in a sample of the lines'}</li>
        )}
        {more.length > 0 && (
          <li key="more">
            <button type="button" class="else" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
              <Icon name={unfolded ? 'chevron-down' : 'chevron-right'} />
              {plural(more.length + unlisted, 'more new pattern')}
            </button>
          </li>
        )}
        {unfolded && more.map(row)}
        {unfolded && unlisted > 0 && <li class="none quiet">{plural(unlisted, 'similar pattern')} not listed.</li>}
        <li key="compare">
          <button type="button" class="else" onClick={compare}>
            <Icon name="git-compare-arrows" />
            {since ? `What ${lines.length ? 'else ' : ''}changed around ${dayText(since, length)}?` : 'What changed?'}
            <span class="quiet">Compare fields, patterns and numbers</span>
          </button>
        </li>
      </ol>
    </section>
  );
}
