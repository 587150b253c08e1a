import { json } from '../api';
import { bytes } from '../units';
import './disk.css';
import { type Poll, usePoll } from './poll';
import { Section } from './section';

interface User {
  name: string;
  bytes: number;
  cache: boolean;
}

interface Volume {
  volume: string;
  size: number;
  used: number;
  cache_allowance: number;
  users: User[];
}

export const useDisk = () =>
  usePoll((signal) => json<{ volumes: Volume[] }>('/logstore/api/v1/disk', {}, signal).then((a) => a.volumes), 10000);

// known has the title and the colour of each user that the store reports.
const known: Record<string, [title: string, colour: string]> = {
  wal: ['Write-ahead log', '--series-1'],
  hints: ['Hints for peers', '--series-6'],
  index_heads: ['Local index files', '--series-4'],
  bucket: ['Bucket', '--series-2'],
  compactor: ['Compactor files', '--series-7'],
  ruler_wal: ['Recording rule samples', '--series-7'],
  blocks: ['Block cache', '--series-6'],
  columns: ['Column cache', '--series-3'],
  skip_indexes: ['Skip index cache', '--series-5'],
  index_copies: ['Index file cache', '--series-8'],
  other: ['Other files', '--fill-unknown'],
};

const titleOf = (user: User) => known[user.name]?.[0] ?? user.name;
const colourOf = (user: User) => `var(${known[user.name]?.[1] ?? '--fill-unknown'})`;
const sum = (users: User[]) => users.reduce((total, user) => total + user.bytes, 0);

// takenShare is the share of a volume that is not available to pushes. Caches give their space back.
const takenShare = (v: Volume) => (v.used - sum(v.users.filter((user) => user.cache))) / v.size;

// diskState sums up the fullest volume, for the top of the page.
export function diskState(volumes: Volume[]): [string, string] {
  if (volumes.length === 0) return ['unknown', ''];
  const share = Math.max(...volumes.map(takenShare));
  return [`${Math.round(share * 100)}% used`, share >= 0.8 ? 'odd' : 'good'];
}

function VolumeUsers({ volume }: { volume: Volume }) {
  const users = volume.users.filter((user) => user.bytes > 0 || user.name === 'wal');
  return (
    <div class="volume">
      <p>
        <code>{volume.volume}</code>
        <span>
          {bytes(volume.used)} of {bytes(volume.size)} used
        </span>
      </p>
      <div class="stack" aria-hidden="true">
        {users.map((user) => (
          <i key={user.name} style={{ width: `${(100 * user.bytes) / volume.size}%`, background: colourOf(user) }} />
        ))}
      </div>
      <dl class="facts">
        {users.map((user) => (
          <div key={user.name}>
            <dt>
              <i style={{ background: colourOf(user) }} />
              {titleOf(user)}
            </dt>
            <dd>{bytes(user.bytes)}</dd>
          </div>
        ))}
      </dl>
      {volume.users.some((user) => user.cache) && (
        <p class="quiet">
          {volume.cache_allowance > 0
            ? `Caches can use up to ${bytes(volume.cache_allowance)}. They shrink when incoming logs need the space.`
            : 'No space for disk caches. Queries are cached in memory.'}
        </p>
      )}
    </div>
  );
}

// DiskPart shows who uses the file systems of this member.
export function DiskPart({ poll }: { poll: Poll<Volume[]> }) {
  return (
    <Section id="disk" title="Disk" about="on this member" poll={poll}>
      {poll.data?.length ? (
        poll.data.map((volume) => <VolumeUsers key={volume.volume} volume={volume} />)
      ) : (
        <p class="none">Disk usage is not available on this system.</p>
      )}
    </Section>
  );
}
