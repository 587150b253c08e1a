import { useMemo } from 'preact/hooks';
import type { Entry } from '../../api';
import { levelOf } from '../../level';
import { localNs } from '../../time';
import { plain } from './ansi';
import { type Column, fitted } from './columns';
import { valueOf } from '../fields/fields';
import type { Shown } from './excerpt';
import { LineText } from './linetext';
import { headline } from './message';
import { rowOf, type Layout } from './row';

export interface Look extends Layout { wrap: boolean; time: boolean; date: boolean; who: string; whoWidth: number; columns: Column[] }

interface Props { entry: Entry; look: Look; open: boolean; whole: boolean; marked: boolean; current: boolean; show: () => void; unfold: () => void }

// LogRow is a line. Only the current row takes part in the order of the Tab key.
export function LogRow({ entry, look, open, whole, marked, current, show, unfold }: Props) {
  const level = levelOf(entry), at = localNs(entry.ts), { columns, who } = look;
  return (
    <div class={`row ${level}${open ? ' open' : ''}${marked ? ' marked' : ''}${look.wrap ? ' wrap' : ''}`} aria-current={open || undefined} onClick={() => { if (!getSelection()?.toString()) show(); }}>
      <button class="mark" tabIndex={current ? 0 : -1} aria-label={`${level}, ${at}: ${headline(entry).slice(0, 400)}`} aria-expanded={open} onClick={(e) => { e.stopPropagation(); show(); }}>
        {look.time && <time>{look.date ? at.slice(5) : at.slice(11)}</time>}
      </button>
      <b class="lv">{level === 'unknown' ? '' : level}</b>
      {who && <span class="who" title={entry.labels[who]}>{fitted(who, entry.labels[who], look.whoWidth)}</span>}
      {columns.map((c) => <span class={`cell${c.number ? ' num' : ''}`} key={c.name} title={c.name}>{fitted(c.name, plain(valueOf(entry, c.name)), c.width)}</span>)}
      <Text entry={entry} look={look} whole={whole} current={current} unfold={unfold} />
    </div>
  );
}

function piece({ kind, styled = [], ...rest }: Shown) {
  const text = <LineText styled={styled} {...rest} />;
  return kind === 'em' ? <em>{text}</em> : kind === 'i' ? <i>{text}</i> : kind ? <b class={kind}>{text}</b> : text;
}

function Text({ entry, look, whole, current, unfold }: Pick<Props, 'entry' | 'look' | 'whole' | 'current' | 'unfold'>) {
  const { lines, rest } = useMemo(() => rowOf(entry, look, whole), [entry, look, whole]);
  return (
    <code class={whole ? 'whole' : undefined}>
      {lines.map((line, i) => <span class={i && /^\s/.test(line[0]?.text) ? 'frame' : undefined}>{line.map(piece)}{i < lines.length - 1 && '\n'}</span>)}
      {rest && <button class="more" tabIndex={current ? 0 : -1} onClick={(e) => { e.stopPropagation(); unfold(); }}>{rest}</button>}
    </code>
  );
}
