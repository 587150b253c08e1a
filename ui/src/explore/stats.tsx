import { json, ns, type Explain } from '../api';
import { selectorOf } from '../logql';
import { bytes, count, plural, seconds } from '../units';
import type { Shown } from './shown';
import { Panel } from './lines/linepanel';
import { useLoad } from './load';

type Blocks = Explain['parts'][0]['blocks'];

// ways are what can answer for a block of lines, the cheapest first.
const ways: [key: keyof Blocks, what: string, how: string][] = [
  ['index', 'Index', 'Answered from the line counts of chunks'], ['ruled_out', 'Skipped', 'The skip index ruled out a match'], ['skip_index', 'Skip index', 'Answered from timestamps and metadata'],
  ['columns', 'Columns', 'Fields parsed by earlier queries'], ['vocabulary', 'Vocabulary', 'The skip index lists the lines with the word'],
  ['lines', 'Lines', 'Decompressed and scanned'],
];

// Part says what answered one selector with its stages, and what would make it faster.
function Part({ part }: { part: Explain['parts'][0] }) {
  const all = ways.reduce((n, [key]) => n + (part.blocks[key] ?? 0), 0); // A member of an earlier release lacks some keys.
  return (
    <section class="part" aria-label={part.query}>
      <pre>{part.query}</pre>
      {all > 0 ? (
        <table>
          <thead><tr><th>Answered by</th><th class="num">Blocks of lines</th></tr></thead>
          <tbody>{ways.filter(([key]) => part.blocks[key] > 0).map(([key, what, how]) => (
            <tr key={key}><td title={how}>{what}<span class="quiet small">{how}</span></td><td class="num"><span class={`share${key === 'lines' ? ' high' : ''}`}><i style={{ width: `${(100 * part.blocks[key]) / all}%` }} /></span><span class="n">{count(part.blocks[key])}</span></td></tr>
          ))}</tbody>
        </table>
      ) : <p class="quiet">No data had to be read.</p>}
      <p>{part.bytes_read > 0 ? <>Read: <b>{bytes(part.bytes_read)}</b>, {plural(part.lines_read, 'line')}</> : all > 0 && 'No lines read'}{part.streams > 0 && ` from ${plural(part.streams, 'stream')}`}.</p>
      {part.advice?.map((a) => <p class="advice" key={a}>{a}</p>)}
    </section>
  );
}

// StatsPanel shows what answered the query, what the server says of it, and how large the selection is by the index.
export function StatsPanel({ shown: { query, start, end, took, answer: { stats, explain } }, close }: { shown: Shown; close: () => void }) {
  const selector = selectorOf(query) ?? '';
  const size = useLoad((s) => (selector ? json<any>('/loki/api/v1/index/stats', { query: selector, start: ns(start), end: ns(end) }, s) : Promise.resolve(undefined)), [selector, start, end]);
  const s = stats?.summary ?? {};
  const rows: [string, string][] = [
    ['Execution time', `${seconds(s.execTime ?? 0)}${s.queueTime > 0.001 ? `, and ${seconds(s.queueTime)} in the queue` : ''}`], ['Total request time', seconds(took / 1e3)],
    ['Bytes read', `${bytes(s.totalBytesProcessed ?? 0)}${s.bytesProcessedPerSecond ? `, ${bytes(s.bytesProcessedPerSecond)}/s` : ''}`], ['Lines read', count(s.totalLinesProcessed ?? 0)],
  ];
  if (explain) {
    const { cached_results: found, requested_cached_results: asked, bytes_fetched: fetched, bytes_from_cache: kept } = explain;
    if (asked > 0) rows.push(['Results cache hits', `${count(found)} of ${count(asked)}`]);
    if (fetched + kept > 0) rows.push(['Compressed chunks', `${bytes(fetched)} from the bucket, ${bytes(kept)} from the cache`]);
  }
  if (size.data) rows.push(['Selected by the index', `${plural(size.data.streams, 'stream')}, ${plural(size.data.chunks, 'chunk')}, ${bytes(size.data.bytes)}`]);
  if (s.splits > 1 || s.shards > 1) rows.push(['Subqueries', `${count(s.splits ?? 1)} by time, ${count(s.shards ?? 1)} by stream`]);
  return (
    <Panel label="Statistics" title={<h2>Query statistics</h2>} close={close}>
      {explain?.parts.map((p) => <Part key={p.query} part={p} />)}
      <table class="wide"><tbody>{rows.map(([k, v]) => <tr key={k}><th scope="row">{k}</th><td>{v}</td></tr>)}</tbody></table>
      <details><summary>All statistics</summary><pre>{JSON.stringify(stats, null, 2)}</pre></details>
    </Panel>
  );
}
