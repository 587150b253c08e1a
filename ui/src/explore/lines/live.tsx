import { useEffect, useRef, useState } from 'preact/hooks';
import type { Entry } from '../../api';
import { Icon } from '../../icons/icon';
import { levelOf, levels, type Level } from '../../level';
import { Notice } from '../../parts';
import type { Settings } from '../../store';
import { local } from '../../time';
import { count, plural } from '../../units';
import { turned } from '../fields/levels';
import { download } from './download';
import { LogList } from './loglist';
import { Tail, type TailState } from './tail';
import { Save } from './tools';

// useLive holds the tail, of which there is one at most.
export function useLive() {
  const [state, setState] = useState<TailState | null>(null);
  const [paused, setPaused] = useState(false);
  const [query, setQuery] = useState('');
  const tail = useRef<Tail | null>(null);
  const end = () => { tail.current?.end(); tail.current = null; setPaused(false); };
  const stop = () => { tail.current?.stop(); tail.current = null; setState(null); setPaused(false); };
  useEffect(() => stop, []);
  const start = (q: string) => { stop(); setQuery(q); tail.current = new Tail(q, setState); };
  const pause = () => { if (!tail.current) return; if (paused) tail.current.resume(); else tail.current.paused = true; setPaused(!paused); };
  return { state, query, paused, start, end, stop, pause, on: state !== null && state.status !== 'ended' };
}

interface Props { live: ReturnType<typeof useLive>; settings: Settings; change: (s: Partial<Settings>) => void; open: string; show: (e: Entry) => void; sortBy: (name: string) => void }

// Live shows the lines that come in. They stay when the tail has ended, until something else is asked. Its levels hide lines and
// change no query.
export function Live({ live: { state, query, paused, pause, stop, on }, settings, change, open, show, sortBy }: Props) {
  const [kept, setKept] = useState<Level[]>([]);
  if (!state) return null;
  const seen = new Set(state.entries.map(levelOf)), all = levels.filter((l) => seen.has(l));
  const entries = kept.length ? state.entries.filter((e) => kept.includes(levelOf(e))) : state.entries;
  return (
    <>
      <div class="tools livebar">
        <strong class={`pulse ${paused ? 'paused' : state.status}`}>{state.status === 'live' ? (paused ? 'Paused' : 'Live') : !on ? `Ended at ${local(state.at).slice(11)}` : state.gap ? 'Reconnecting…' : 'Connecting…'}</strong>
        <span class="quiet">{count(state.entries.length)} {state.entries.length === 1 ? 'line' : 'lines'}</span>
        {state.dropped > 0 && <span class="bad" role="status">{plural(state.dropped, 'line')} dropped: lines arrived too fast</span>}
        {state.forgotten > 0 && <span class="quiet">{plural(state.forgotten, 'older line')} discarded</span>}
        <span class="levels" role="group" aria-label="Levels">{all.map((l) => <button key={l} class={`lvl ${l}`} aria-pressed={!kept.length || kept.includes(l)} onClick={(e) => setKept(turned(kept.length ? kept : null, all, l, e.ctrlKey || e.metaKey))}>{l}</button>)}</span>
        <span class="grow" />
        <Save what={plural(entries.length, 'line')} save={(form) => download(form, entries, settings.columns, state.gap + state.dropped + state.forgotten > 0)} />
        {on ? <button class="b quiet" onClick={pause}><Icon name={paused ? 'play' : 'pause'} />{paused ? 'Resume' : 'Pause'}<kbd class="wide">Space</kbd></button> : <button class="b quiet" onClick={stop}>Back to results</button>}
      </div>
      {state.reason && <Notice kind="bad">{state.reason}</Notice>}
      {state.gap > 0 && <Notice kind="odd">The connection broke at {local(state.gap).slice(11)}, so lines may be missing. Run the query to see all lines.</Notice>}
      {entries.length > 0 ? <LogList query={query} entries={entries} settings={settings} change={change} marked="" open={open} show={show} sortBy={sortBy} />
        : <div class="empty"><h2>{on ? 'Waiting for lines…' : 'No lines received'}</h2><p>{on ? 'New lines appear here as they arrive.' : 'No matching lines arrived during the live tail.'}</p></div>}
    </>
  );
}
