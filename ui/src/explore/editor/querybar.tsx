import { useState } from 'preact/hooks';
import type { Column } from '../../api';
import { Icon } from '../../icons/icon';
import { openAlert } from '../../saved/openalert';
import { SaveButton } from '../../saved/save';
import { forAlert } from '../../search/pipes';
import { type Search, searchOf } from '../../search/refine';
import type { Settings } from '../../store';
import { resolveRange } from '../../time';
import type { Fault } from '../answer';
import type { Asked } from '../asked';
import { Editor } from './editor';
import type { useLive } from '../lines/live';
import { Pick } from '../pick';
import { Recent } from './recent';
import { TimeMoves } from './timemoves';
import { TimeRange } from './timerange';

interface Props {
  // logql is that of the query in the address. It is empty while a search has no translation.
  logql: string; piped?: { search: Search; columns: Column[] }; fault: Fault | null;
  asked: Asked; blank: boolean; live: ReturnType<typeof useLive>; every: number; refresh: (seconds: number) => void; recent: boolean; setRecent: (on: boolean) => void;
  text: { current: string }; typed: (text: string) => void; run: (query?: string, change?: Partial<Asked>) => void; startLive: () => void; help: () => void; helps: boolean; settings: Settings;
}

const beats: [seconds: number, text: string][] = [[5, '5 seconds'], [15, '15 seconds'], [60, 'minute'], [300, '5 minutes']];

// refreshSeconds reads the pause of the auto refresh from an address, which can choose only what the menu offers.
export const refreshSeconds = (text: string) => beats.find(([seconds]) => seconds === Number(text))?.[0] ?? 0;

// QueryBar is where a query is written and run. What else changes, such as the time, runs it as well.
export function QueryBar({ asked: { query, range, turn, column }, logql, piped, fault, blank, live, every, refresh, recent, setRecent, text, typed, run, startLive, help, helps, settings }: Props) {
  const [focus, setFocus] = useState(false);
  // What is saved or copied must be what is shown, so a text that has not been run is run first.
  const runTyped = () => { if (text.current !== query) run(); };
  const alert = async () => {
    const q = text.current, { start, end } = resolveRange(range);
    runTyped();
    // The form shows the error of a search that has no translation.
    const search = q === query && logql ? piped?.search : await searchOf(q, start, end).catch(() => null);
    openAlert({ query: search?.pipes ? forAlert(search, column) : q, range });
  };
  return (
    <form class="ask" onSubmit={(e) => { e.preventDefault(); run(); }}>
      <div class={`query${focus ? ' on' : ''}`} onFocusIn={(e) => setFocus(!!(e.target as Element).closest('.cm-editor'))} onFocusOut={() => setFocus(false)}>
        <Icon name="search" />
        <Editor value={query} turn={String(turn)} onChange={typed} onRun={() => run()} scope={() => resolveRange(range)} fault={fault} />
        <span class="tools">
          <SaveButton blank={blank} opening={runTyped} query={query} logql={logql} columns={piped?.columns} alert={alert} range={range} settings={settings} />
          <button type="button" class="b quiet" disabled={blank} aria-label="Alert" title="Create an alert rule from this query" onClick={alert}><Icon name="bell-plus" /><span class="offer">Alert</span></button>
          <button type="button" class="b quiet icon" aria-label="Saved and recent queries" aria-expanded={recent} title="Saved and recent queries" onClick={() => setRecent(true)}><Icon name="rotate-ccw-clock" /></button>
          <button type="button" class="b quiet icon" aria-label="Query help" aria-expanded={helps} title="Query help and keyboard shortcuts (?)" onClick={help}><Icon name="book-open" /></button>
        </span>
        {recent && <Recent pick={(q) => run(q)} close={() => setRecent(false)} />}
      </div>
      <TimeMoves range={range} onChange={(range) => run(undefined, { range })} />
      <span class="pair">
        <TimeRange range={range} onChange={(range) => run(undefined, { range })} />
        <Pick icon="refresh-cw" label={every ? `Refresh every ${beats.find(([s]) => s === every)![1]}` : 'Auto refresh: off'} class={`wide${every ? ' on' : ''}`} pick={(v) => refresh(Number(v))}>
          {beats.map(([s, text]) => <option key={s} value={s}>Every {text}</option>)}{every > 0 && <option value="0">Off</option>}
        </Pick>
      </span>
      {live.on ? <button type="button" class="b live" aria-pressed="true" onClick={live.end}><Icon name="square" /><span>Stop</span></button> : <button type="button" class="b live" disabled={blank} title="Live tail (L)" onClick={startLive}><Icon name="radio" /><span>Live</span></button>}
      <button type="submit" class="b primary" disabled={blank}>Run<kbd class="wide">↵</kbd></button>
    </form>
  );
}
