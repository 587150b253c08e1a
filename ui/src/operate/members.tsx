import { json, request } from '../api';
import { ago } from '../time';
import { usePoll, type Poll, showRefusal } from './poll';
import { Section, Use } from './section';

interface Member { id: string; state: string; address: string; timestamp: string; registered_timestamp: string; zone: string; tokens: number[]; version?: string }
export interface Ring { shards: Member[] | null; now: string }

// Every member is distributor, ingester, ruler and compactor at once, so that there is one ring for all.
const path = '/ring';
export const useMembers = () => usePoll((s) => json<Ring>(path, {}, s), 5000);

// shares returns the part of the token space that each member owns first, between 0 and 1.
export function shares(members: Member[]): Map<string, number> {
  const all = members.flatMap((m) => (m.tokens ?? []).map((t) => ({ t, id: m.id }))).sort((a, b) => a.t - b.t);
  const out = new Map<string, number>();
  all.forEach(({ t, id }, i) => {
    const before = i === 0 ? all[all.length - 1].t - 2 ** 32 : all[i - 1].t;
    out.set(id, (out.get(id) ?? 0) + (t - before) / 2 ** 32);
  });
  return out;
}

// A member that gossip has found dead is UNHEALTHY, however short ago that was.
const silent = (m: Member, now: string) => m.state === 'UNHEALTHY' || Date.parse(now) - Date.parse(m.timestamp) > 60e3;

const words: Record<string, [string, string]> = { ACTIVE: ['healthy', 'good'], PENDING: ['starting', 'odd'], JOINING: ['joining', 'odd'], LEAVING: ['leaving', 'odd'], LEFT: ['left', ''] };
const stateOf = (m: Member, now: string): [string, string] => (silent(m, now) ? ['unhealthy', 'bad'] : words[m.state] ?? [m.state, '']);

export function membersState({ shards, now }: Ring): [string, string] {
  const all = shards ?? [], gone = all.filter((m) => silent(m, now)).length;
  return gone ? [`${gone} of ${all.length} unhealthy`, 'bad'] : [all.length ? `${all.length} healthy` : 'no ring', all.length ? 'good' : ''];
}

export function MembersPart({ poll, compacts }: { poll: Poll<Ring>; compacts: boolean }) {
  const members = poll.data?.shards ?? [], part = shares(members), now = poll.data?.now ?? '', at = Date.parse(now);
  const forget = async (id: string) => {
    if (!confirm(`Forget ${id}? Do this only if it will not come back. Its tokens move to the other members.`)) return;
    await request(path, { forget: id }, { method: 'POST', headers: { Prefer: 'return=minimal' } }).catch(showRefusal);
    poll.again();
  };
  const versions = new Set(members.map((m) => m.version ?? ''));
  return (
    <Section id="members" title="Members" poll={poll}>
      {members.length === 0 ? <p class="none">This process is not part of a ring.</p> : (
        <table class="members"><thead><tr><th>Member</th><th>State</th><th>Zone</th><th>Ownership</th><th>Address</th>{versions.size > 1 && <th>Version</th>}<th class="num">Heartbeat</th><th class="num">Joined</th><th><span class="unseen">Actions</span></th></tr></thead><tbody>
          {members.map((m) => {
            const [text, look] = stateOf(m, now);
            return (
              <tr key={m.id}>
                <td><b>{m.id}</b></td><td><span class={`state ${look}`}>{text}</span>{compacts && members.length === 1 && <span class="quiet"> · compactor</span>}</td><td>{m.zone || <span class="quiet">–</span>}</td>
                <td><Use part={part.get(m.id) ?? 0} plain />{((part.get(m.id) ?? 0) * 100).toFixed(1)}%</td><td>{m.address}</td>{versions.size > 1 && <td>{m.version}</td>}
                <td class={`num ${look === 'bad' ? 'up' : ''}`}>{ago(m.timestamp, at)}</td><td class="num">{ago(m.registered_timestamp, at)}</td>
                <td class="num">{(look === 'bad' || m.state !== 'ACTIVE') && <button type="button" class="b" title="Remove this member from the ring, if it will not come back" onClick={() => forget(m.id)}>Forget</button>}</td>
              </tr>
            );
          })}
        </tbody></table>
      )}
    </Section>
  );
}
