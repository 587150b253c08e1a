import type { ComponentChildren } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { Entry, NamedId } from '../../api';
import { Icon, type IconName } from '../../icons/icon';
import { later } from '../../later';
import { levelOf } from '../../level';
import { logPart } from '../../logql';
import { localNs } from '../../time';
import { bytes } from '../../units';
import { plain, spans } from './ansi';
import { copy, wordChoices, type Acts } from '../fields/choices';
import { whoOf } from './like';
import { Likeness } from './likeness';
import { Words } from './linetext';
import type { Find } from './matches';
import { Menu, type MenuAt } from '../menu';
import { causeOf, exceptionsOf, idsOf, meaningOf, saidBy } from './message';
import { usePatterns } from '../patterns';
import { valuesChoice, wildcardAt } from '../wildcards';
import type { Offer } from './values';
import './panel.css';

const Values = later(() => import('./values').then((m) => m.Values));

// Panel stands beside the list; on a phone it covers it.
export function Panel({ label, title, children, close, steps }: { label: string; title: ComponentChildren; children: ComponentChildren; close: () => void; steps?: ComponentChildren }) {
  return (
    <aside class="panel" aria-label={label}>
      <header>{title}<span class="grow" />{steps}<button class="b quiet icon" aria-label="Close" title="Close (Esc)" onClick={close}><Icon name="x" /></button></header>
      <div class="scroll" tabIndex={0} role="region" aria-label={label}>{children}</div>
    </aside>
  );
}

export interface LineActions { context: (e: Entry) => void; link: (e: Entry) => void; trace: (e: Entry, ids: NamedId[]) => void; first: (e: Entry) => void; widen: (query: string, start: number) => void }

interface Props {
  entry: Entry; acts: Acts; actions: LineActions; start: number; end: number; find: Find;
  step: (by: number) => void; close: () => void;
}

// LinePanel has all that is known of a line, to be clicked.
export function LinePanel({ entry, acts, actions, start, end, find, step, close }: Props) {
  const [menu, setMenu] = useState<(MenuAt & { at?: number }) | null>(null);
  const offer: Offer = (anchor, title, choices) => setMenu({ anchor, title, choices, at: Number((anchor as HTMLElement).dataset.at ?? -1) });
  const said = saidBy(entry), level = levelOf(entry), ids = idsOf(entry), cause = causeOf(entry);
  const { text, styled, gaps } = useMemo(() => spans(said?.message || meaningOf(entry).wrapped || entry.line), [entry]);
  // The frames of a stack trace are not wrapped, so that each has one row.
  const hits = find(text), frames = text.search(/\n[ \t]/) + 1 || text.length;
  // An exception that does not stand before the frames is repeated on top.
  const thrown = exceptionsOf(entry).filter((line) => !text.slice(0, frames).includes(line));
  // Only the patterns tell whether a word varies, so that choice comes late. It moves no other: a phone's menu grows upwards.
  // Patterns are expensive, so they are mined at the first click on a word, and kept for the next ones.
  const { at = -1 } = menu ?? {};
  const mined = useRef('');
  if (at >= 0) mined.current = logPart(acts.query) ?? '';
  const { rows = [] } = usePatterns({ start, end }, mined.current);
  const varying = menu && at >= 0 && wildcardAt(rows, entry, text, at, at + menu.title.length);
  return (
    <Panel label="Line" close={close} title={<><h2 class="unseen">Line</h2><b class={`lv ${level}`}>{level === 'unknown' ? 'line' : level}</b><b class="cut">{whoOf(entry)}</b><time class="quiet" title={`${localNs(entry.ts)}, ${entry.ts} ns`}>{localNs(entry.ts).slice(5)}</time></>}
      steps={<><Do icon="chevron-up" label="Previous line" title="Previous line (K)" act={() => step(-1)} /><Do icon="chevron-down" label="Next line" title="Next line (J)" act={() => step(1)} /></>}>
      {thrown.map((exception) => <p class="thrown mono" key={exception}>{exception.slice(0, 500)}</p>)}
      <pre class="msg" {...words(entry, acts, offer)}><Words text={text} to={frames} gaps={gaps} styled={styled} hits={hits} />{frames < text.length && <span class="frames"><Words text={text} from={frames} gaps={gaps} styled={styled} hits={hits} /></span>}</pre>
      {cause && said?.rest.some(([name]) => name === cause.name) && said.message && <pre class="cause"><span class="quiet">{cause.label}</span> {cause.text.slice(0, 1000)}</pre>}
      <div class="do">
        {ids.length > 0 && <button class="b" title={`All lines with this ${ids.map(({ field }) => field).join(' or ')} (T)`} onClick={() => actions.trace(entry, ids)}><Icon name="waypoints" />Trace</button>}
        <button class="b" title="Show surrounding lines from this stream, its pod or all services" onClick={() => actions.context(entry)}><Icon name="unfold-vertical" />Context</button>
        <button class="b" onClick={() => actions.link(entry)}><Icon name="link" />Copy link</button>
        <button class="b icon" aria-label="Copy line" title="Copy line" onClick={() => copy(entry.line)}><Icon name="copy" /></button>
      </div>
      <Likeness entry={entry} start={start} end={end} goTo={actions.first} widen={actions.widen} />
      <Values entry={entry} acts={acts} find={find} offer={offer} />
      <details class="sent" open={!!entry.meta.wrappedPairs}><summary><Icon name="chevron-right" />Raw line<span class="num quiet">{bytes(new TextEncoder().encode(entry.line).length)}</span></summary>
        <pre>{plain(entry.line).slice(0, long)}{entry.line.length > long && '\n…'}</pre>
      </details>
      {menu && <Menu menu={varying ? { ...menu, choices: menu.choices.toSpliced(innerWidth > 760 ? Infinity : 0, 0, { icon: 'table-2', ...valuesChoice(...varying, acts) }) } : menu} close={() => setMenu(null)} />}
    </Panel>
  );
}

const long = 20000; // characters of a line as it was sent; what is copied is whole

const Do = ({ icon, label, title, act }: { icon: IconName; label: string; title?: string; act: () => void }) => <button class="b quiet icon" aria-label={label} title={title ?? label} onClick={act}><Icon name={icon} /></button>;

// words makes the words of a line buttons, among which the arrow keys go.
function words(entry: Entry, acts: Acts, offer: Offer) {
  const at = (e: Event) => (e.target as Element).closest<HTMLElement>('.word');
  const show = (e: Event) => {
    const word = at(e);
    if (!word || getSelection()?.toString()) return;
    e.stopPropagation();
    e.preventDefault();
    offer(word, word.textContent!, wordChoices(entry, word.textContent!, acts));
  };
  return {
    role: 'group' as const, 'aria-label': 'Words of the line', onClick: show,
    onKeyDown: (e: KeyboardEvent) => {
      if (e.key === 'Enter' || e.key === ' ') return show(e);
      const step = { ArrowRight: 1, ArrowLeft: -1 }[e.key];
      const all = [...(e.currentTarget as Element).querySelectorAll<HTMLElement>('.word')];
      const to = step && all[all.indexOf(at(e)!) + step];
      if (!to) return;
      e.preventDefault();
      e.stopPropagation();
      to.focus();
    },
  };
}
