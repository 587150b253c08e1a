import { useEffect, useMemo } from 'preact/hooks';
import { longestRange } from '../api';
import { HowToSend } from '../home/empty';
import { Nearest } from '../nearest';
import { labelTerm } from '../search/write';
import { loadHistory } from '../store';
import { ago, resolveRange, type Range } from '../time';
import { bytes } from '../units';
import { Note, useLoad, Waiting, Warnings } from './load';
import { largest } from './services';

// Welcome is what the page shows before there is a query.
export function Welcome({ range, run, move, fail }: { range: Range; move: (range: Range) => void; run: (q: string) => void; fail: (message: string) => void }) {
  const past = loadHistory().slice(0, 6);
  const times = useMemo(() => resolveRange(range), [range.from, range.to]);
  const found = useLoad((s) => largest(times.start, times.end, s), [times]);
  useEffect(() => { if (longestRange(found.error)) fail(found.error!); }, [found.error]);
  return (
    <div class="empty welcome">
      <h2>What are you looking for?</h2>
      <p>Type a search above, or choose a service.</p>
      {!found.data?.length && (found.loading ? <Waiting rows={4} /> : <Note state={found} empty="No logs in this time range." />)}
      {!found.loading && found.data?.length === 0 && <><Nearest {...times} show={move} /><HowToSend /></>}
      <Warnings of={found} />
      <ul class="choices">{found.data?.map((s) => <li key={s.name}><button class="before" data-adds={labelTerm(s.label, s.name)} onClick={() => run(labelTerm(s.label, s.name))}>{s.name}</button><span class="num quiet">{bytes(s.size)}</span></li>)}</ul>
      {past.length > 0 && <><h2>Recent queries</h2><ul class="choices">{past.map((p) => <li key={p.query}><button class="before" onClick={() => run(p.query)}><code class="cut">{p.query}</code></button><span class="num quiet">{ago(p.at)}</span></li>)}</ul></>}
    </div>
  );
}
