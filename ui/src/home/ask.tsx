import { useRef, useState } from 'preact/hooks';
import { Editor } from '../explore/editor/editor';
import { openHelp } from '../explore/editor/openhelp';
import { Recent } from '../explore/editor/recent';
import { TimeMoves } from '../explore/editor/timemoves';
import { TimeRange } from '../explore/editor/timerange';
import { Icon } from '../icons/icon';
import { resolveRange, type Range } from '../time';
import { go } from '../url';
import { inScope } from './scope';

// explore shows the lines of a query in a range, within the scope.
export const explore = (query: string, { from, to }: Range) => go('explore', { q: inScope(query), from, to });

// Ask is the query bar of a page that has no query yet: what is written there leads to its lines.
export function Ask({ range, setRange, refresh }: { range: Range; setRange: (r: Range) => void; refresh: () => void }) {
  const text = useRef('');
  const [blank, setBlank] = useState(true), [recent, setRecent] = useState(false);
  const run = () => { const q = text.current.trim(); if (q) explore(q, range); };
  return (
    <form class="ask" onSubmit={(e) => { e.preventDefault(); run(); }}>
      <div class="query"><Icon name="search" />
        <Editor value="" turn="" onChange={(t) => { text.current = t; setBlank(!t.trim()); }} onRun={run} scope={() => resolveRange(range)} />
        <span class="tools">
          <button type="button" class="b quiet icon" aria-label="Saved and recent queries" aria-expanded={recent} title="Saved and recent queries" onClick={() => setRecent(true)}><Icon name="rotate-ccw-clock" /></button>
          <button type="button" class="b quiet icon" aria-label="Query help" title="Query help and keyboard shortcuts (?)" onClick={openHelp}><Icon name="book-open" /></button>
        </span>
        {recent && <Recent pick={(q) => explore(q, range)} close={() => setRecent(false)} />}
      </div>
      <TimeMoves range={range} onChange={setRange} />
      <TimeRange range={range} onChange={setRange} />
      <button type="button" class="b icon" aria-label="Refresh" title="Refresh now" onClick={refresh}><Icon name="refresh-cw" /></button>
      <button class="b primary" disabled={blank}>Run<kbd class="wide">↵</kbd></button>
    </form>
  );
}
