import { useState } from 'preact/hooks';
import { json, request } from '../api';
import { useFeatures } from '../features';
import { Icon } from '../icons/icon';
import { Notice } from '../parts';
import { openAlert } from '../saved/alert';
import { clockText } from '../span';
import { loadHistory } from '../store';
import { ago, local, never } from '../time';
import { number, seconds } from '../units';
import { address } from '../url';
import { orNone, usePoll, type Poll } from './poll';
import { Section } from './section';

interface Alert { labels: Record<string, string>; annotations: Record<string, string>; state: string; activeAt: string; value: string }
interface Rule { name: string; query: string; state?: string; health: string; lastError?: string; type: string; labels?: Record<string, string>; alerts?: Alert[]; evaluationTime?: number; lastEvaluation?: string }
interface Group { name: string; file: string; interval: number; rules: Rule[]; evaluationTime?: number; lastEvaluation?: string }
export interface Rules { groups: Group[]; warnings: string[] }

// states in the order in which somebody wants to see them, with their looks.
const states: [string, string][] = [['failing', 'bad'], ['firing', 'bad'], ['pending', 'odd'], ['inactive', 'good'], ['recording', 'good']];
const stateOf = (r: Rule) => (r.health === 'err' ? 'failing' : r.type === 'recording' ? 'recording' : r.state ?? 'inactive');
const lookOf = (state: string) => states.find(([s]) => s === state)?.[1] ?? '';

export const useRules = () => usePoll((s) => orNone(json<{ data: { groups: Group[] }; warnings?: string[] }>('/prometheus/api/v1/rules', {}, s)
  .then((a): Rules => ({ groups: a.data.groups ?? [], warnings: a.warnings ?? [] })), { groups: [], warnings: [] }), 10000);

// rulesState says in a word how the rules are, for the head of the page.
export function rulesState({ groups }: Rules): [string, string] {
  const all = groups.flatMap((g) => g.rules.map(stateOf));
  for (const [s, look] of states.slice(0, 3)) { const n = all.filter((x) => x === s).length; if (n) return [`${n} ${s}`, look]; }
  return all.length ? ['none fires', 'good'] : ['none', ''];
}

const since = (t: string) => (Date.now() - Date.parse(t) < 86400e3 ? clockText(Date.parse(t)) : local(Date.parse(t)).slice(0, 16));

export function RulesPart({ poll }: { poll: Poll<Rules> }) {
  const [only, setOnly] = useState(''), [error, setError] = useState('');
  const unheard = useFeatures()?.alertmanager === false;
  const groups = poll.data?.groups ?? [];
  const rows = groups.flatMap((g) => g.rules.map((r) => ({ g, r, state: stateOf(r) })));
  rows.sort((a, b) => states.findIndex(([s]) => s === a.state) - states.findIndex(([s]) => s === b.state));
  const latest = groups.map((g) => g.lastEvaluation ?? '').sort().pop(), every = new Set(groups.map((g) => g.interval));
  const about = rows.length > 0 && `evaluated ${every.size === 1 ? `every ${seconds([...every][0])}, ` : ''}${never(latest ?? '') ? 'not yet' : `last ${ago(latest!)}`}`;
  const remove = async (g: Group) => {
    if (!confirm(`Delete the rule group ${g.name}?`)) return;
    try { setError(''); await request(`/loki/api/v1/rules/${encodeURIComponent(g.file)}/${encodeURIComponent(g.name)}`, {}, { method: 'DELETE' }); poll.again(); } catch (e) { setError((e as Error).message); }
  };
  const own = groups.some((g) => g.file === 'alerts');
  const act = (
    <>
      {rows.length > 5 && <select aria-label="Which rules" value={only} onChange={(e) => setOnly(e.currentTarget.value)}><option value="">All {rows.length}</option>{states.filter(([s]) => rows.some((r) => r.state === s)).map(([s]) => <option key={s} value={s}>{rows.filter((r) => r.state === s).length} {s}</option>)}</select>}
      <button type="button" class="b quiet" onClick={() => openAlert({ query: loadHistory()[0]?.query ?? '', range: { from: 'now-6h', to: 'now' } })}><Icon name="plus" />Rule from a query</button>
    </>
  );
  return (
    <Section id="rules" title="Rules" about={about} act={act} poll={poll}>
      {poll.data?.warnings.map((w) => <Notice kind="odd" key={w}>{w}</Notice>)}
      {unheard && rows.some(({ r }) => r.type !== 'recording') && <Notice kind="odd">Nobody is notified of these alerts: the store has no Alertmanager (<code>ruler.alertmanager_url</code>).</Notice>}
      {error && <Notice kind="bad">The rule was not deleted: {error}</Notice>}
      {rows.length === 0 ? <p class="none">No rules. Make one from a query, put files into the ruler's storage, or send groups to /loki/api/v1/rules/&lt;namespace&gt;.</p> : (
        <table class="rules"><thead><tr><th>State</th><th>Rule</th><th>Query</th><th class="num">Value</th><th class="num">Since</th>{own && <th><span class="unseen">Actions</span></th>}</tr></thead><tbody>
          {rows.filter((r) => !only || r.state === only).map(({ g, r, state }) => {
            const alerts = [...r.alerts ?? []].sort((a, b) => a.activeAt.localeCompare(b.activeAt)), [first] = alerts;
            const one = alerts.length === 1;
            return [
              <tr key={g.file + g.name + r.name}>
                <td><span class={`state ${lookOf(state)}`}>{state}</span></td><td title={`${g.file} / ${g.name}`}><b>{r.name}</b></td>
                <td><a class="cut" href={address('explore', { q: r.query })} title={r.query}><code>{r.query}</code></a></td>
                <td class="num">{one ? number(Number(first.value)) : alerts.length > 1 ? `${alerts.length} alerts` : <span class="quiet">–</span>}</td><td class="num">{first ? since(first.activeAt) : <span class="quiet">–</span>}</td>
                {own && <td class="num">{g.file === 'alerts' && <span class="acts"><button type="button" class="b tiny quiet" aria-label={`Delete ${r.name}`} title="Delete it" onClick={() => remove(g)}><Icon name="trash-2" /></button></span>}</td>}
              </tr>,
              r.lastError && <tr key={r.name + 'why'} class="under"><td /><td colSpan={own ? 5 : 4} class="why">{r.lastError}</td></tr>,
              ...alerts.slice(0, 20).map((a, i) => {
                const labels = Object.entries(a.labels).filter(([n]) => n !== 'alertname').map(([n, v]) => `${n}=${v}`).join(' ');
                return (
                  <tr key={r.name + i} class="under"><td /><td colSpan={own ? 5 : 4}>
                    {!one && <span class={`state ${lookOf(a.state)}`}>{a.state}</span>} <code>{labels}</code>{!one && <> = {number(Number(a.value))}, since {since(a.activeAt)}</>} <span class="quiet">{Object.values(a.annotations).join(' · ')}</span>
                  </td></tr>
                );
              }),
              alerts.length > 20 && <tr key={r.name + 'more'} class="under"><td /><td colSpan={own ? 5 : 4} class="quiet">and {alerts.length - 20} more</td></tr>,
            ];
          })}
        </tbody></table>
      )}
    </Section>
  );
}
