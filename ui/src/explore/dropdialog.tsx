import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { json, ns, tenant } from '../api';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { copy } from '../saved/copy';
import { spanText } from '../span';
import { bytes, plural } from '../units';
import { matchOf, ruleOf } from './droprule';
import type { Kind } from './wildcards';
import './dropdialog.css';

interface Props {
  query: string;
  row: Kind & { lines: number };
  rows: Kind[];
  // sampled is set if the lines of the row are an estimate.
  sampled?: boolean;
  start: number;
  end: number;
  show: (query: string) => void;
  close: () => void;
}

type Saving = { lines: number; bytes: number } | { error: string };

// useSaving counts the lines and bytes that a match selects. They may be more than those of its pattern: a wildcard can
// match lines that another pattern has counted.
function useSaving(match: string | null, start: number, end: number): Saving | undefined {
  const [saving, set] = useState<Saving>();
  useEffect(() => {
    if (!match) return;
    const stop = new AbortController();
    const sum = async (over: string) => {
      const query = `sum(${over}(${match} [${Math.max(1, Math.round(end - start))}ms]))`;
      type Answer = { data: { result: { value: [number, string] }[] } };
      const answer = await json<Answer>('/loki/api/v1/query', { query, time: ns(end) }, stop.signal, 'Source=ui');
      return Number(answer.data.result[0]?.value[1] ?? 0);
    };
    Promise.all([sum('count_over_time'), sum('bytes_over_time')]).then(
      ([lines, size]) => set({ lines, bytes: size }),
      (e) => stop.signal.aborted || set({ error: e.message }),
    );
    return () => stop.abort();
  }, [match, start, end]);
  return saving;
}

// DropDialog shows the ingest rule that drops the lines of a pattern, and what the rule would save.
export function DropDialog({ query, row, rows, sampled, start, end, show, close }: Props) {
  const box = useRef<HTMLDialogElement>(null);
  const [said, setSaid] = useState('');
  const features = useFeatures();
  const match = matchOf(query, row, rows);
  const saving = useSaving(match, start, end);
  useLayoutEffect(() => box.current!.showModal(), []);
  const rule = match && ruleOf(match, row, tenant.get() || features?.tenant || '');
  const give = () =>
    copy(rule!).then((done) =>
      setSaid(done ? 'Rule copied.' : 'Failed to copy. Select the rule and copy it manually.'),
    );

  const effect = () => {
    if (!saving) return 'Counting the lines that the rule matches…';
    if ('error' in saving) return `Failed to count the lines that the rule matches: ${saving.error}`;
    const more = !sampled && saving.lines > row.lines;
    return (
      <>
        In the selected {spanText(end - start)}, the rule would have saved <strong>{bytes(saving.bytes)}</strong> in{' '}
        {plural(saving.lines, 'line')}, before compression.
        {more &&
          ` The pattern itself matches only ${plural(row.lines, 'line')}, so check what else the rule would drop.`}
        {features?.restricted && ' The rule also drops lines of streams that you cannot access.'}
      </>
    );
  };
  return (
    <dialog class="droprule" ref={box} aria-labelledby="droprule-title" onClose={close}>
      <header>
        <h2 id="droprule-title">Drop these lines at ingest</h2>
        <button type="button" class="b quiet icon" aria-label="Close" onClick={() => box.current!.close()}>
          <Icon name="x" />
        </button>
      </header>
      {match ? (
        <>
          <p role="status">{effect()}</p>
          <pre>{rule}</pre>
          <p class="quiet">
            Add the rule to the file set in <code>logstore.ingest_rules.file</code>. Lines that are already stored are
            kept. To try the rule first, add <code>dry_run: true</code>.
          </p>
          <footer>
            <button type="button" class="b primary" onClick={give}>
              <Icon name="copy" />
              Copy rule
            </button>
            <button type="button" class="b" onClick={() => show(match)}>
              Show matching lines
            </button>
            <span class="quiet" role="status">
              {said}
            </span>
          </footer>
        </>
      ) : !row.selection.rule ? (
        <p>A rule for this pattern would also drop lines of other patterns. Write one by hand, with more filters.</p>
      ) : (
        <p>
          An ingest rule supports only a selector, line filters and filters on metadata. Remove the other filters and
          formats from the query, and choose the pattern again.
        </p>
      )}
    </dialog>
  );
}
