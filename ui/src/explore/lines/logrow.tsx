import { useMemo } from 'preact/hooks';
import type { Entry } from '../../api';
import { levelOf } from '../../level';
import { localNs } from '../../time';
import { plain, spans } from './ansi';
import type { Column } from './columns';
import { valueOf } from '../fields/fields';
import { fold } from './fold';
import { LineText } from './linetext';
import type { Range } from './matches';
import { headOf, saidBy } from './message';

export interface Look { wrap: boolean; time: boolean; date: boolean; who: string; columns: Column[]; find: (text: string) => Range[] }

interface Props { entry: Entry; look: Look; open: boolean; whole: boolean; marked: boolean; current: boolean; show: () => void; unfold: () => void }

// LogRow is a line. Only the current row takes part in the order of the Tab key.
export function LogRow({ entry, look, open, whole, marked, current, show, unfold }: Props) {
  const level = levelOf(entry), at = localNs(entry.ts), { columns, who } = look;
  return (
    <div class={`row ${level}${open ? ' open' : ''}${marked ? ' marked' : ''}${look.wrap ? ' wrap' : ''}`} aria-current={open || undefined} onClick={() => { if (!getSelection()?.toString()) show(); }}>
      <button class="mark" tabIndex={current ? 0 : -1} aria-label={`${level}, ${at}: ${plain(headOf(entry)).slice(0, 200)}`} aria-expanded={open} onClick={(e) => { e.stopPropagation(); show(); }}>
        {look.time && <time>{look.date ? at.slice(5) : at.slice(11)}</time>}
      </button>
      <b class="lv">{level === 'unknown' ? '' : level}</b>
      {who && <span class="who" title={entry.labels[who]}>{entry.labels[who]}</span>}
      {columns.map((c) => <span class={`cell${c.number ? ' num' : ''}`} key={c.name} title={c.name}>{plain(valueOf(entry, c.name))}</span>)}
      <Text entry={entry} look={look} whole={whole} current={current} unfold={unfold} />
    </div>
  );
}

// hit is a text with what the query found in it, mostly nothing.
const hit = (text: string, find: Look['find']) => { const hits = find(text); return hits.length ? <LineText text={text} styled={[]} hits={hits} /> : text; };

const enough = 400; // characters of fields that a line can show before it ends

// Text has the message and its fields, or plain text with its colours.
function Text({ entry, look: { wrap, columns, who, find }, whole, current, unfold }: Pick<Props, 'entry' | 'look' | 'whole' | 'current' | 'unfold'>) {
  const said = saidBy(entry);
  const { text, styled, hits, folded } = useMemo(() => {
    const { text, styled } = spans(said ? said.message : entry.line);
    const hits = find(text);
    return { text, styled, hits, folded: fold(text, hits) };
  }, [entry, find]);
  const fields = useMemo(() => {
    const there = new Set([who, ...columns.map((c) => c.name)]), out = [];
    let length = text.length;
    for (const [name, value] of said?.rest ?? []) {
      if (there.has(name)) continue;
      const shown = plain(wrap ? value : value.slice(0, enough));
      out.push(' ', <i>{hit(name, find)}</i>, ' ', hit(shown, find));
      if (!wrap && (length += name.length + shown.length + 3) > enough) break;
    }
    return out;
  }, [entry, find, wrap, columns, who]);
  const all = whole || !folded.rest;
  const parts = all ? <LineText text={text} styled={styled} hits={hits} /> : folded.parts.map(([from, to], i) => <>{i > 0 && '\n⋯\n'}<LineText text={text} from={from} to={to} styled={styled} hits={hits} /></>);
  return (
    <code>
      {text && (said ? <em>{parts}</em> : parts)}
      {fields}
      {!all && <button class="more" tabIndex={current ? 0 : -1} onClick={(e) => { e.stopPropagation(); unfold(); }}>{folded.rest}</button>}
      {text || fields.length ? '' : ' '}
    </code>
  );
}
