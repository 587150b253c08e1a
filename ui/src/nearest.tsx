// Where the lines are if a time range has none. The store finds them, however old they are.
import { json, ns } from './api';
import { useLoad } from './explore/load';
import { ago, local, nsToMs, type Range } from './time';

// Side has the nearest line on one side of the range, or else the time at which the store stopped looking, and why.
// It is empty if that side has no line.
interface Side {
  line?: string;
  searched?: string;
  stopped?: string;
}

interface Answer {
  before: Side;
  after: Side;
  warnings?: string[];
}

// timeText writes a time for the address. Milliseconds before 1973 would be read as seconds.
const timeText = (ms: number) => (ms < 1e11 ? new Date(ms).toISOString() : String(ms));

// rangeAt returns a range that ends or begins near a line. The margin lets the last step of a chart include the line.
function rangeAt(at: number, length: number, ends: boolean): Range {
  const margin = Math.ceil(length / 20);
  const unit = margin >= 60e3 ? 60e3 : margin >= 1e3 ? 1e3 : 1;
  const from = ends ? Math.ceil((at + margin) / unit) * unit - length : Math.floor((at - margin) / unit) * unit;
  return { from: timeText(Math.max(0, from)), to: timeText(from + length) };
}

interface Props {
  // query is a search or LogQL. Without it, all lines count.
  query?: string;
  start: number;
  end: number;
  // unsure is true if the range may have lines in spite of its empty result, as with a metric query.
  unsure?: boolean;
  show: (range: Range) => void;
}

// Nearest names the nearest line before and after an empty range, each with a button that goes there.
export function Nearest({ query, start, end, unsure, show }: Props) {
  const params = { query, start: ns(unsure ? end : start), end: ns(end) };
  const { data, error, loading } = useLoad(
    (signal) => json<Answer>('/logstore/api/v1/nearest', params, signal, 'Source=ui'),
    [query, start, end],
  );
  const noun = query ? 'matching line' : 'line';
  const note = (text: string) => <li class="quiet">{text}</li>;

  const side = ({ line, searched, stopped }: Side, earlier: boolean) => {
    const word = earlier ? 'earlier' : 'later';
    if (searched) {
      const until = local(nsToMs(searched));
      return note(`No ${word} ${noun} ${earlier ? 'back' : 'up'} to ${until}. The search stopped there: ${stopped}`);
    }
    if (!line) return null;

    const at = nsToMs(line);
    return (
      <li>
        <span>
          The {earlier ? 'last' : 'next'} {noun} is at <time class="num">{local(at)}</time>,{' '}
          <span class="num">{at > Date.now() ? 'in the future' : ago(at)}</span>
        </span>
        <button type="button" class="b primary" onClick={() => show(rangeAt(at, Math.round(end - start), earlier))}>
          Show {word} lines
        </button>
      </li>
    );
  };
  const found = ({ before, after, warnings = [] }: Answer) => {
    if (before.line && nsToMs(before.line) >= start) return note(`This time range contains ${noun}s.`);
    const items = [side(before, true), side(after, false), ...warnings.map(note)];
    return items.some(Boolean) ? items : note('Nothing was found at any other time either.');
  };
  return (
    <ul class="choices nearest" aria-label="Other times" aria-live="polite">
      {loading
        ? note('Searching other time ranges…')
        : data
          ? found(data)
          : note(`Failed to search other time ranges: ${error}`)}
    </ul>
  );
}
