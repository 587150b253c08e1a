import { Fragment } from 'preact';
import { useMemo } from 'preact/hooks';
import type { Entry } from '../../api';
import { Icon } from '../../icons/icon';
import { Notice, Restricted } from '../../parts';
import { count, seconds } from '../../units';
import { copy } from '../fields/choices';
import { draw } from '../fields/clicks';
import { ownSelector } from '../lines/like';
import { type Field, headline, meaningOf, saidBy, showsAll } from '../lines/message';
import { requestInFields } from '../lines/request';
import { longest, partsOf, type Part } from './trace';
import './trace.css';

interface Props { ids: string[]; entries: Entry[]; cut: boolean; current?: string; show: (e: Entry) => void; back: () => void; run: (query: string) => void }

const scale = [0, 0.25, 0.5, 0.75];
const time = (ms: number) => (ms === 0 ? '0' : seconds(ms / 1e3));

// Message has the title of a line, its request and its first fields. A duration whose unit is unknown is one of these.
function Message({ part: { entry, by }, ids }: { part: Part; ids: string[] }) {
  const said = saidBy(entry), { error, exception, message } = meaningOf(entry), request = requestInFields(entry, [by?.name ?? '']);
  const title = said?.message === '' && !exception && !error ? '' : headline(entry);
  const cause = said && error && title.endsWith(`: ${error.text}`) ? error.text : '';
  const ofFailure = [error?.field, ...exception?.fields ?? []];
  const isElsewhere = (f: Field) => f[0] === by?.name || request?.fields.includes(f) || (ofFailure.includes(f[0]) && showsAll(title, f));
  // Of an array of messages, the title has only the first.
  const messages: Field[] = said?.name && said.message !== message ? [[said.name, said.message]] : [];
  const fields = [...messages, ...said?.rest ?? []].filter((f) => !isElsewhere(f) && !ids.includes(f[1]) && !f[1].includes('\n')).slice(0, 4).map(([n, v, path = n]) => `${path} ${v}`);
  const rest = [Object.values(request?.parts ?? {}).filter((part) => !title.includes(part)).join(' ').trim(), ...fields].filter(Boolean).join(' · ');
  return <code class="cut" title={`${title} ${rest}`.slice(0, 1000)}><em>{cause ? title.slice(0, -cause.length - 2) : title}</em>{cause && <b class="cause"> {cause}</b>}{rest && ` ${rest}`}</code>;
}

// TraceView shows the lines of one request on one time axis. A service stands below the one that waits for it.
export function TraceView({ ids, entries, cut, current, show, back, run }: Props) {
  const { parts, span } = useMemo(() => partsOf(entries), [entries]);
  const most = useMemo(() => longest(parts), [parts]);
  const by = most?.parts[0].by;
  const lines = most?.parts.length ?? 0, untimed = [...most?.untimed ?? []].join(', ');
  const services = new Set(parts.map((p) => p.who)).size, coarse = [...new Set(parts.filter((p) => p.coarse).map((p) => p.who))].join(', ');
  const inferred = [...new Set(parts.filter((p) => p.took && meaningOf(p.entry).duration?.seconds === undefined).map((p) => p.who))].join(', ');
  const unknown = [...new Set(parts.filter((p) => !p.took && Number(meaningOf(p.entry).duration?.value) > 0).map((p) => p.who))].join(', ');
  // A total, or the service with the most time, would be concluded from a part.
  const complete = !cut && !unknown;
  return (
    <section class="trace scroll" aria-label="Trace">
      <header><button class="b quiet icon" aria-label="Back to results" title="Back (Esc)" onClick={back}><Icon name="arrow-left" /></button><h2>Trace</h2>
        {ids.map((id, i) => <Fragment key={id}><code class="cut">{id}</code>
          <button class="b tiny quiet" aria-label={i ? 'Copy request ID' : 'Copy trace ID'} onClick={() => copy(id)}><Icon name="copy" /></button></Fragment>)}<span class="grow" />
        <span class="quiet">{count(parts.length)} {parts.length === 1 ? 'line' : 'lines'} from {services} {services === 1 ? 'service' : 'services'}{complete && ` in ${seconds(span / 1e3)}`}</span></header>
      <Restricted>This trace may be incomplete.</Restricted>
      {cut && <Notice kind="odd">The trace is incomplete: it has more lines than the limit.</Notice>}
      <ol>
        <li class="th" aria-hidden="true"><span>Service</span><span>Message</span><span class="num">Start, ms</span><span class="num">Duration</span><span class="scale">{scale.map((s) => <i key={s}>{time(s * span)}</i>)}</span></li>
        {parts.map((p) => {
          return (
            <li key={p.entry.id} class={p.coarse ? `${p.level} coarse` : p.level} aria-current={p.entry.id === current || undefined} onClick={() => show(p.entry)}>
              <button class="who cut" title={p.who} style={{ paddingLeft: `${p.depth * 12}px` }} aria-label={`${p.who}, ${p.level}: open line`}>{p.who}</button>
              <Message part={p} ids={ids} />
              <span class="num">{p.coarse && '≈ '}+{count(Math.round(p.began))}</span><span class="num">{p.took ? `${count(Math.round(p.took))} ms` : ''}</span>
              <span class="lane2"><i style={{ left: `${(100 * p.began) / span}%`, width: `${(100 * p.took) / span}%` }} /></span>
            </li>
          );
        })}
      </ol>
      {coarse && parts.length > 1 && <p class="estimate quiet">≈ Timestamps from {coarse} have whole seconds only, so these start times are estimated from the other lines. Durations are as logged.</p>}
      {inferred && <p class="estimate quiet">Durations from {inferred} were logged without a unit. The unit is inferred from the timestamps.</p>}
      {unknown && <p class="estimate quiet">Durations from {unknown} have no unit and are not drawn, so the total time and the slowest service are unknown.</p>}
      {complete && most && most.took > 0 && parts.length > 1 && (
        <p class="found"><Icon name="timer" /><span>{untimed ? <>{seconds(most.took / 1e3)} were spent in <b>{untimed}</b> or {most.who}. Lines from {untimed} have no duration{parts.some((p) => most.untimed.has(p.who) && meaningOf(p.entry).duration) && ' with a unit'}.</>
          : <>Most time was spent in <b>{most.who}</b>: {seconds(most.took / 1e3)} in {lines === 1 ? '1 line' : `${lines} lines`}.</>}</span>
          {by && <button class="b" onClick={() => run(draw(ownSelector(most.parts[0].entry), by))}>Chart {by.name} of {most.who}</button>}</p>
      )}
    </section>
  );
}
