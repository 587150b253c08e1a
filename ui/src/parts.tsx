// Small parts that all pages share. What is only a look is a class of page.css.
import type { ComponentChildren } from 'preact';
import { useFeatures } from './features';
import { Icon } from './icons/icon';
import { ticks, tickText } from './span';

// Notice stands above what it is about and never in its place. bad is for what failed, odd for what may be incomplete.
export function Notice({ kind, children, act, label }: { kind: 'bad' | 'odd'; children: ComponentChildren; act?: () => void; label?: string }) {
  return (
    <div class={`notice ${kind}`} role={kind === 'bad' ? 'alert' : 'status'}>
      <Icon name={kind === 'bad' ? 'circle-alert' : 'triangle-alert'} />
      <p>{children}</p>
      {act && <button type="button" class="b" onClick={act}>{label ?? 'Retry'}</button>}
    </div>
  );
}

// Restricted tells a user with a label policy that something may be missing. Other users see nothing.
export const Restricted = ({ children }: { children: string }) =>
  useFeatures()?.restricted ? <Locked>Your access is restricted by labels. {children}</Locked> : null;

// Locked says what the user is not allowed to see or do. That is no error, and there is nothing to retry.
export const Locked = ({ children }: { children: ComponentChildren }) => <p class="locked"><Icon name="lock" /><span>{children}</span></p>;

// Name shows the name of a field or a label. If it is too long for a line, it breaks after _ . or /, not within a word.
export const Name = ({ children }: { children: string }) => <span>{children.split(/(?<=[^_./][_./]+)(?=[^_./])/).map((part, i) => (i ? [<wbr />, part] : part))}</span>;

// Loading runs along the upper edge of what is being read anew.
export const Loading = ({ on }: { on: boolean }) => (on ? <div class="progress moving" role="progressbar" aria-label="Loading"><i /></div> : null);

// Spark is the course of a number, without axes. kind is its colour: errors, few errors, warnings or any other. Charts below
// each other are compared if they have the same most.
export function Spark({ values, kind, label, most = 0 }: { values: number[]; kind: 'e' | 'r' | 'w' | 'i'; label: string; most?: number }) {
  const top = Math.max(most, ...values, 1e-9);
  const y = (v: number) => (v > 0 ? Math.min(18.6, 20 - (20 * v) / top) : 20).toFixed(1);
  const path = values.map((v, i) => (i > 0 && y(v) === y(values[i - 1]) ? '' : `H${i}V${y(v)}`)).join('');
  return (
    <svg class="spark" viewBox={`0 0 ${values.length || 1} 20`} preserveAspectRatio="none" role="img" aria-label={label}>
      <path class="base" d={`M0 20H${values.length || 1}`} />
      <path class={kind} d={`M0 20${path}H${values.length}V20z`} />
    </svg>
  );
}

// Axis says at which times a course is. It stands in the head of a column of sparks.
export function Axis({ start, end }: { start: number; end: number }) {
  const tick = (t: number, at = (100 * (t - start)) / (end - start)) => at > 4 && at < 96 && <i key={t} style={{ left: `${at}%` }}>{tickText(t, end - start)}</i>;
  return <span class="axis"><span class="unseen">Over time</span>{ticks(start, end, 3.5).map((t) => tick(t))}</span>;
}
