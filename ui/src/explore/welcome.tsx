import { useEffect, useMemo, useState } from 'preact/hooks';
import { json, longestRange, ns } from '../api';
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
  const [newest, setNewest] = useState('');
  const times = useMemo(() => resolveRange(range), [range.from, range.to, newest]);
  const found = useLoad((s) => largest(times.start, times.end, s), [times]);
  useEffect(() => { if (longestRange(found.error)) fail(found.error!); }, [found.error]);
  // The user may be following the advice to send logs, whose lines can be of any age.
  const awaitsLines = found.data?.length === 0 && range.to === 'now';
  useEffect(() => {
    if (!awaitsLines) return;
    const look = (now = ns(Date.now())) => json<{ before: { line?: string } }>('/logstore/api/v1/nearest', { start: now, end: now }, undefined, 'Source=ui').then(({ before }) => setNewest(before.line ?? ''), () => undefined);
    const timer = setInterval(() => document.hidden || look(), 3000);
    return () => clearInterval(timer);
  }, [awaitsLines]);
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
