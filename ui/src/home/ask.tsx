import { useRef, useState } from 'preact/hooks';
import { Editor } from '../explore/editor/editor';
import { openHelp } from '../explore/editor/help';
import { Recent } from '../explore/editor/recent';
import { commonLabel } from '../explore/services';
import { TimeRange } from '../explore/editor/timerange';
import { Icon } from '../icons/icon';
import { isWords, searchWords } from '../logql';
import { resolveRange, type Range } from '../time';
import { go } from '../url';

// explore shows the lines of a query in a range.
export const explore = (query: string, { from, to }: Range) => go('explore', { q: query, from, to });

// Ask is the query bar of a page that has no query yet: what is written there leads to its lines.
export function Ask({ range, setRange }: { range: Range; setRange: (r: Range) => void }) {
  const text = useRef('');
  const [blank, setBlank] = useState(true), [recent, setRecent] = useState(false);
  const scope = () => { const all = { ...resolveRange(range), selector: '' }; return all; };
  const run = async () => {
    const q = text.current.trim();
    if (!q) return;
    if (!isWords(q)) { explore(q, range); return; }
    const { start, end } = resolveRange(range);
    explore(searchWords(q, (await commonLabel(start, end).catch(() => '')) || 'service_name'), range);
  };
  return (
    <form class="ask" onSubmit={(e) => { e.preventDefault(); run(); }}>
      <div class="query"><Icon name="search" />
        <Editor value="" turn="" onChange={(t) => { text.current = t; setBlank(!t.trim()); }} onRun={run} scope={scope} />
        <span class="tools">
          <button type="button" class="b quiet icon" aria-label="Saved and recent queries" aria-expanded={recent} title="Saved and recent queries" onClick={() => setRecent(true)}><Icon name="rotate-ccw-clock" /></button>
          <button type="button" class="b quiet icon" aria-label="LogQL help" title="Help on LogQL, and keys (?)" onClick={openHelp}><Icon name="book-open" /></button>
        </span>
        {recent && <Recent pick={(q) => explore(q, range)} close={() => setRecent(false)} />}
      </div>
      <TimeRange range={range} onChange={setRange} />
      <button class="b primary" disabled={blank}>Run<kbd class="wide">↵</kbd></button>
    </form>
  );
}
