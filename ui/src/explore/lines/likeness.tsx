import { type Entry, queryRange } from '../../api';
import { Icon } from '../../icons/icon';
import { levelOf, sparkKind } from '../../level';
import { Spark } from '../../parts';
import { local, niceStep, nsToMs } from '../../time';
import { count } from '../../units';
import { rise } from '../charts/rise';
import { useLoad, Warnings } from '../load';
import { loadNumber, whole } from '../table/groups';
import { likeQuery } from './like';

const day = 86400e3;

// loadLikeness counts the lines of a query over time. first is the line to go to: the first line if the day
// before had none, else the first line of their rise, if they rose. anyError selects the same message with any error.
async function loadLikeness(query: string, anyError: string, start: number, end: number, signal: AbortSignal) {
  const step = niceStep(end - start, 72);
  const oneLine = async (from: number, to: number, direction: string) =>
    (await queryRange({ query, start: from, end: to, limit: 1, direction }, 'Source=ui', signal)).entries.at(0);
  const counted = (to: number, lines = query) => `sum(count_over_time(${lines} ${whole({ start, end: to })}))`;
  const total = async (lines: string) => (await loadNumber(counted(end, lines), { start, end }, signal)) || 0;
  const steps = { query: counted(start + step), start: start + step, end: end + step, step: `${step / 1e3}` };
  const [{ series }, lines, oldest, earlier, withMessage] = await Promise.all([
    queryRange(steps, 'Source=ui', signal),
    total(query),
    oneLine(start, end, 'forward'),
    oneLine(start - day, start, 'backward'),
    anyError === query ? 0 : total(anyError),
  ]);
  const course = new Array<number>(Math.ceil((end - start) / step)).fill(0);
  for (const [t, lines] of series[0]?.values ?? []) {
    const i = Math.max(0, Math.round((t * 1e3 - start) / step) - 1);
    if (i < course.length) course[i] += Number(lines);
  }
  const bars = course.map((error, i) => ({ start: start + i * step, end: start + (i + 1) * step, counts: { error } }));
  const rose = earlier ? rise(bars)?.onset : undefined;
  const first = earlier ? rose && (await oneLine(rose, end, 'forward')) : oldest;
  return { course, lines, withMessage, oldest, earlier, first };
}

interface Props {
  entry: Entry;
  start: number;
  end: number;
  goTo: (first: Entry) => void;
  widen: (query: string, start: number) => void;
}

// Likeness counts the lines like one, and leads to their beginning.
export function Likeness({ entry, start, end, goTo, widen }: Props) {
  const query = likeQuery(entry);
  // The text of a routine error may be new for a name in it alone.
  const anyError = entry.line.trim() ? likeQuery(entry, '') : query;
  const loaded = useLoad(
    async (signal) => ({ query, ...(await loadLikeness(query, anyError, start, end, signal)) }),
    [query, start, end],
  );
  const found = loaded.data?.query === query ? loaded.data : undefined;
  if (loaded.error) return <p class="small warned">Failed to count similar lines: {loaded.error}</p>;
  if (found && !found.oldest) return <Warnings of={loaded} />;
  const hasOtherErrors = found && found.withMessage > found.lines;
  const clock = ({ ts }: Entry) => local(nsToMs(ts)).slice(nsToMs(ts) < end - day ? 5 : 11);
  return (
    <section class="like" aria-label="Similar lines">
      <div>
        <h3>Similar lines</h3>
        {found ? (
          <p title={query}>
            <b>{count(Math.max(1, found.lines))}</b> {hasOtherErrors && 'with this error '}
            {found.earlier
              ? `in this range, also seen earlier${found.first ? `; rising since ${clock(found.first)}` : ''}`
              : `since ${clock(found.oldest!)}, none in the previous 24 hours`}
            {hasOtherErrors && `; ${count(found.withMessage)} with this message`}
          </p>
        ) : (
          <i class="skeleton" />
        )}
        <Warnings of={loaded} />
      </div>
      {found && (
        <button
          type="button"
          class="b"
          title={found.first ? 'Show that line after earlier lines of all services' : 'Extend the range by 24 hours'}
          onClick={() => (found.first ? goTo(found.first) : widen(query, start - day))}
        >
          <Icon name="skip-back" />
          {!found.earlier ? 'First occurrence' : found.first ? 'Start of spike' : 'Show earlier'}
        </button>
      )}
      <Spark
        values={found?.course ?? [0]}
        kind={sparkKind({ level: levelOf(entry) })}
        label="Similar lines over time"
      />
    </section>
  );
}
