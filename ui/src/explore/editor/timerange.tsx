import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Icon } from '../../icons/icon';
import { fromAddress } from '../../instants';
import { local, quick, rangeText, type Range } from '../../time';
import { readTime, understood, type When } from '../../when';
import { setZone, useZone, zones } from '../../zone';

// written is how an end of the range stands in its field: as people write it.
function written(text: string): string {
  if (!/^\d+$/.test(text)) return text;
  const at = Math.floor(fromAddress(text));
  return local(at, at % 1e3 !== 0);
}

// kept is what the address gets for a field. A field that was not edited keeps the nanosecond of a bar, which it does not show.
const kept = (text: string, before: string, means: When) => (/^\d+$/.test(before) && text === written(before) ? before : means.keep);

// ownZone is the short name of the browser's time zone.
const ownZone = () => new Intl.DateTimeFormat('en', { timeZoneName: 'short' }).formatToParts().find((p) => p.type === 'timeZoneName')?.value;

// unbroken keeps each date of a text on one line. A browser would break it at a hyphen.
const unbroken = (text: string) => text.split(/(\d+-\d\d-\d\d)/).map((part, i) => (i % 2 ? <span style={{ whiteSpace: 'nowrap' }}>{part}</span> : part));

// TimeRange is the button that shows the range and the panel that changes it.
export function TimeRange({ range, onChange }: { range: Range; onChange: (r: Range) => void }) {
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const zone = useZone();
  const close = () => { setOpen(false); button.current?.focus(); };
  useEffect(() => {
    if (!open) return;
    root.current?.querySelector('input')?.select();
    const outside = (e: Event) => { if (!root.current?.contains(e.target as Node)) setOpen(false); };
    document.addEventListener('mousedown', outside);
    document.addEventListener('focusin', outside);
    return () => { document.removeEventListener('mousedown', outside); document.removeEventListener('focusin', outside); };
  }, [open]);
  return (
    <div class="timerange" ref={root} onKeyDown={(e) => { if (open && e.key === 'Escape') close(); }}>
      <button type="button" class="b" ref={button} aria-haspopup="dialog" aria-expanded={open} onClick={() => setOpen(!open)} title="Time range and time zone"><Icon name="clock" /><span class="cut">{unbroken(rangeText(range))} <span class="quiet">{zone ? `(${zone})` : ownZone()}</span></span></button>
      {open && <Panel key={zone} range={range} zone={zone} pick={(r) => { onChange(r); close(); }} />}
    </div>
  );
}

// Panel is no form, because it lies within that of the query.
function Panel({ range, zone, pick }: { range: Range; zone: string; pick: (r: Range) => void }) {
  const [from, setFrom] = useState(written(range.from));
  const [to, setTo] = useState(written(range.to));
  const options = useMemo(() => zones().map(([name, text]) => <option key={name} value={name}>{text}</option>), []);
  const start = readTime(from), end = readTime(to, true);
  const bad = !start || !end ? '' : start.at >= end.at ? '“From” must be before “To”.' : start.at > Date.now() ? 'This range is in the future.' : '';
  const apply = () => { if (start && end && !bad) pick({ from: kept(from, range.from, start), to: kept(to, range.to, end) }); };
  const field = (name: string, value: string, set: (s: string) => void, means: typeof start) => (
    <div class="field">
      <label for={`range-${name}`}>{name}</label>
      <input id={`range-${name}`} value={value} aria-invalid={!means} aria-describedby={`means-${name}`} onInput={(e) => set(e.currentTarget.value)}
        onKeyDown={(e) => { if (e.key === 'Enter') { e.preventDefault(); apply(); } }} />
      <small id={`means-${name}`} class={means ? 'quiet' : 'bad'}>{means ? local(means.at, means.at % 1e3 !== 0 && /\.\d|,\d|^\d+$/.test(value)) : 'Invalid time'}</small>
    </div>
  );
  return (
    <div class="panel" role="dialog" aria-label="Time range">
      <div class="own">
        {field('From', from, setFrom, start)}
        {field('To', to, setTo, end)}
        <p role="status" class="bad">{bad}</p>
        <p class="quiet">{understood}</p>
        <button type="button" class="b primary" disabled={!start || !end || bad !== ''} onClick={apply}>Apply</button>
        <div class="field">
          <label for="range-zone">Time zone</label>
          <select id="range-zone" value={zone} onChange={(e) => setZone(e.currentTarget.value)}>{options}</select>
        </div>
      </div>
      <div class="quick">
        {quick.map(([f, t, text]) => <button type="button" key={text} class={range.from === f && range.to === t ? 'on' : ''} onClick={() => pick({ from: f, to: t })}>{text}</button>)}
      </div>
    </div>
  );
}
