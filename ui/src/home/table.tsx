import { useState } from 'preact/hooks';
import { levelStage } from '../explore/fields/levels';
import { quote } from '../logql';
import { Axis, Spark } from '../parts';
import type { Range } from '../time';
import { bytes, count } from '../units';
import { address } from '../url';
import { useDrag } from './drag';
import { changeText, errorLevels, type Overview, type Service } from './services';

const hasStopped = (s: Service) => s.size === 0 && s.sizeBefore > 0;

// A service that has stopped stands below those whose errors have clearly risen, and above all others.
const tier = (s: Service) => (s.count >= 2 * s.countBefore + 10 ? 2 : hasStopped(s) ? 1 : 0);

// By the rise, and not by the ratio: one error where there was none comes after a thousand where there were ten.
const orders: Record<string, (s: Service) => number | string> = {
  service: (s) => s.name, errors: (s) => s.count, rise: (s) => s.count - s.countBefore + tier(s) * 1e12, volume: (s) => s.size, growth: (s) => s.size - s.sizeBefore,
};

// Services is a table with what each service wrote. All charts are over the same time, those of errors in one scale.
export function Services({ seen, range, zoom }: { seen: Overview; range: Range; zoom: (from: number, to: number) => void }) {
  const [{ by, down }, setOrder] = useState({ by: 'rise', down: true });
  const { label, start, end, services, counted, known, shift } = seen;
  const value = orders[by], drag = useDrag(start, end, zoom);
  const rows = [...services].sort((a, b) => {
    const [x, y] = [value(a), value(b)];
    return (typeof x === 'string' ? x.localeCompare(y as string) : x - (y as number)) * (down ? -1 : 1) || b.count - a.count || b.size - a.size;
  });
  const most = Math.max(0, ...services.flatMap((s) => s.errors));
  const head = (id: string, text: string, num = true, title?: string) => (
    <th class={num ? 'num' : ''} title={title} aria-sort={by === id ? (down ? 'descending' : 'ascending') : 'none'}><button type="button" onClick={() => setOrder({ by: id, down: by === id ? !down : id !== 'service' })}>{text}</button></th>
  );
  const to = (q: string) => address('explore', { q, from: range.from, to: range.to });
  return (
    <table class="overview" style={drag.style}>
      <thead><tr>
        {head('service', 'Service', false)}<th class="trend"><Axis start={start} end={end} /></th>{head('errors', 'Errors')}{head('rise', 'Change', true, 'Those with the most additional errors first')}
        <th class="trend vol"><Axis start={start} end={end} /></th>{head('volume', 'Volume')}{head('growth', 'Change')}
      </tr></thead>
      <tbody>
        {rows.map((s) => {
          const selector = `{${label}=${quote(s.name)}}`, change = changeText(s.count, s.countBefore), rose = change === 'new' || change.endsWith('×');
          return (
            <tr key={s.name}>
              <td><a class="svc" title={s.name} href={hasStopped(s) ? address('explore', { q: selector, from: String(start - shift), to: range.to }) : to(selector)}>{s.name}</a>{hasStopped(s) && <span class="state odd">stopped</span>}</td>
              <td class="trend">{counted ? <div class="drag" title="Draw over a time to look at it" {...drag.handlers}><Spark values={s.errors} kind={rose ? 'e' : 'r'} most={most} label={`${count(s.count)} errors`} /></div> : <div class="skeleton" />}</td>
              <td class="num">{!counted ? '' : s.count > 0 ? <a class={`err${rose && known ? ' hot' : ''}`} href={to(`${selector} ${s.access ? levelStage(['error', 'critical'], undefined, true) : `| ${errorLevels}`}`)}>{count(s.count)}</a> : <span class="quiet">0</span>}</td>
              <td class={`num ${rose && known ? 'up' : 'quiet'}`} title={known ? `${count(s.countBefore)} in the time before` : 'There are no logs of the time before'}>{counted && (known ? change : '–')}</td>
              <td class="trend vol"><div class="drag" title="Draw over a time to look at it" {...drag.handlers}><Spark values={s.sizes} kind="i" label="volume" /></div></td>
              <td class="num">{bytes(s.size)}</td>
              <td class={`num ${Math.abs(s.size - s.sizeBefore) > s.sizeBefore / 4 ? '' : 'quiet'}`} title={known ? `${bytes(s.sizeBefore)} in the time before` : ''}>{known ? changeText(s.size, s.sizeBefore) : '–'}</td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
